
// ---- the store. StatusPage appends this file to status-page.js.

const LOCKS_POLL_MILLIS = 2000;
/** From this share of a limit on, the store warns. */
const NEARLY_FULL = .8;
const KINDS = {read_write_lock: 'read-write lock', semaphore: 'semaphore', shedlock: 'ShedLock'};

/** The cursors of the pages of locks up to the one that is shown. */
let cursors = [''];
/** The last page that arrived; null while another page is wanted. */
let listing = null;
/** Why the last request for locks failed, if it did. */
let listingFailure;
/** Locks are requested apart from the cluster's data, because they need a leader. One request is pending at most. */
let listingPending = false, listingDue = 0;

const base64url = text => btoa(String.fromCharCode(...new TextEncoder().encode(text)))
  .replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
const listingPath = () => `locks/list/${base64url(find('#prefix').value)}~${cursors.at(-1)}`;

function showStore() {
  find('#store').hidden = !data.store;
  if (!data.store) return;
  showSize(find('#size'), data.store);
  showLocks(find('#locks'));
  if (!listingPending && Date.now() >= listingDue && !document.hidden) pollLocks();
}

function showSize(card, store) {
  find('.condition', card).hidden = !store.growthRefused;
  for (const label of card.querySelectorAll('[data-usage]')) {
    const name = label.dataset.usage;
    const {usedBytes, limitBytes} = store[name];
    const share = usedBytes / (limitBytes || 1);
    label.hidden = name === 'heap' && !limitBytes;
    // A full history is normal: its oldest revisions are dropped.
    label.dataset.severity = name === 'history' ? '' : share >= NEARLY_FULL ? 'warning' : 'ok';
    setValue(find('span', label), `${bytes(usedBytes)} of ${bytes(limitBytes)}`);
    find('progress', label).value = share;
  }
  for (const name of ['keys', 'leases', 'revision']) setValue(find(`.${name}`, card), number(store[name]));
}

function showLocks(card) {
  const locks = listing?.locks ?? [];
  find('[name=previous]', card).disabled = cursors.length === 1;
  find('[name=next]', card).disabled = !listing?.next;
  setText(find(':scope > .summary', card), listingNote());
  find('table', card).hidden = !locks.length;
  find('table', card).classList.toggle('stale', Boolean(listingFailure));
  setRows(find('tbody', card), '#lock', locks, lock => `${lock.kind} ${lock.name}`, showLock);
}

function listingNote() {
  if (listingFailure) return `The locks cannot be read: ${listingFailure}`;
  if (!listing) return 'Loading …';
  if (listing.locks.length) return '';
  if (listing.next) return 'There is no lock among the keys that were searched. Next searches further.';
  if (cursors.length > 1) return 'There are no further locks.';
  return find('#prefix').value ? 'Nobody holds a lock with such a name.' : 'Nobody holds a lock.';
}

function showLock(row, lock) {
  setText(find('bdi', row), visible(lock.name));
  find('.role', row).hidden = lock.kind === 'lock';
  setText(find('.role', row), KINDS[lock.kind] ?? lock.kind);
  setRows(find('.holders', row), '#holder', lock.holders, holder => holder.token, (item, holder) => {
    showHolder(item, lock, holder);
  });
  setRows(find('.waiters', row), '#waiter', lock.waiters, waiter => waiter.token, (item, waiter) => {
    setText(find('bdi', item), who(waiter));
  });
  setValue(find('td > .summary', row), lock.unlisted ? `and ${number(lock.unlisted)} more` : '');
}

function who({process, lease, reader}) {
  const name = process ? visible(process) : lease === '0' ? 'a key without a lease' : `lease ${lease}`;
  return reader ? `${name} (reader)` : name;
}

function showHolder(item, lock, holder) {
  const since = holder.since && new Date(holder.since);
  const facts = [
    `token ${holder.token}`,
    since && `since ${moment(since)} (${duration(Math.max(0, Date.now() - since) / 1000)})`,
    holder.value && `value ${visible(holder.value)}`,
  ];
  setText(find('bdi', item), who(holder));
  setValue(find('.summary', item), facts.filter(Boolean).join(', '));
  const button = find('button', item);
  button.hidden = data.readOnly;
  button.disabled = Boolean(failure || listingFailure);
  button.ariaLabel = `Free ${visible(lock.name)}, token ${holder.token}`;
  button.onclick = () => free(lock, holder);
}

async function free(lock, holder) {
  const title = `Free "${visible(lock.name)}", token ${holder.token}`;
  const question = [
    `${title}, held by ${who(holder)}?`,
    'The next waiter gets the lock immediately. Until the holder notices, only the token protects the resource.',
    holder.warning,
  ];
  if (!confirm(question.filter(Boolean).join('\n\n'))) return;
  const output = find('#freed output'), revoke = find('#freed button');
  revoke.hidden = true;
  find('#freed').scrollIntoView({block: 'nearest'});
  const done = await post(`locks/free/${base64url(lock.name)}~${holder.token}`, title, output) === 200;
  listingDue = 0;
  if (!done || !holder.warning) return;

  output.dataset.severity = 'warning';
  setProse(output, `${output.textContent}. ${holder.warning}`);
  revoke.hidden = !holder.revocable;
  setText(revoke, `Revoke lease ${holder.lease}`);
  revoke.onclick = async () => {
    if (!confirm(`${revoke.textContent}? Its holder loses all its locks and keys on that lease.`)) return;
    revoke.hidden = await post(`locks/revoke/${holder.lease}`, revoke.textContent, output) === 200;
    if (revoke.hidden) output.focus();
    listingDue = 0;
  };
}

async function pollLocks() {
  const path = listingPath();
  listingPending = true;
  const {status, text} = await request(path, TIMEOUT_MILLIS);
  listingPending = false;
  if (path === listingPath()) {
    listingDue = Date.now() + LOCKS_POLL_MILLIS;
    listingFailure = status === 200 ? null : text;
    if (status === 200) listing = JSON.parse(text);
  }
  render();
}

function turnTo(wanted) {
  [cursors, listing, listingFailure, listingDue] = [wanted, null, null, 0];
  render();
}

find('#prefix').oninput = () => turnTo(['']);
find('#locks [name=previous]').onclick = () => turnTo(cursors.slice(0, -1));
find('#locks [name=next]').onclick = () => turnTo([...cursors, listing.next]);
