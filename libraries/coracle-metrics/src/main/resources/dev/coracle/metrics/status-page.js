// Polls cluster.json and shows it. The server judges the cluster; this script only judges whether the data is current.

const POLL_MILLIS = 1000;
/** A request that takes longer casts doubt on a healthy verdict. */
const SLOW_MILLIS = 2000;
/** Longer than the 5 s for which the server waits for a frozen peer. */
const TIMEOUT_MILLIS = 8000;
const ACTION_TIMEOUT_MILLIS = 60000;
const UNFOLDED_PROBLEMS = 5;

const QUESTIONS = {
  transfer: id => `Make member ${id} the leader?`,
  promote: id => `Make member ${id} a voter?`,
  demote: id => `Make member ${id} a learner, which does not vote?`,
  snapshot: id => `Take a snapshot of member ${id} now?`,
  balance: () => 'Spread the leaders of the groups evenly over the hosts?',
  drain: id => `Move all replicas off host ${id}? It gets new ones only after "coracle cluster promote ${id}".`,
  remove: id => `Remove ${noun()} ${id} from the cluster? It cannot return with its data.`,
};

// The page may be mounted at any path, with or without a trailing slash.
const base = location.origin + location.pathname.replace(/\/?$/, '/');
const find = (selector, parent = document) => parent.querySelector(selector);
const instantiate = template => document.importNode(find(template).content, true);

/** The last data that arrived, and when it was requested. */
let data, dataTime;
/** When the pending request was sent, if there is one. */
let pendingSince;
/** Why the last request failed, if it did. */
let failure;
/** The ID of the page's own member and whether its removal was confirmed, if that removal may have happened. */
let removal;

const noun = () => data?.grid ? 'host' : 'member';
const capitalized = text => text[0].toUpperCase() + text.slice(1);

// ---- formats

const number = new Intl.NumberFormat('en', {maximumFractionDigits: 1}).format;
const compact = new Intl.NumberFormat('en', {notation: 'compact'}).format;
const clock = new Intl.DateTimeFormat(undefined, {timeStyle: 'medium', hourCycle: 'h23'}).format;
const day = new Intl.DateTimeFormat(undefined, {month: 'short', day: 'numeric'}).format;

function duration(seconds) {
  const [size, unit] = [[86400, 'd'], [3600, 'h'], [60, 'min']].find(([size]) => seconds >= size) ?? [1, 's'];
  return `${Math.floor(seconds / size)} ${unit}`;
}

function bytes(count) {
  const [size, unit] = [[2 ** 30, 'GiB'], [2 ** 20, 'MiB'], [1024, 'KiB']].find(([size]) => count >= size) ?? [1, 'B'];
  return `${number(count / size)} ${unit}`;
}

function moment(time) {
  return day(time) === day(new Date()) ? clock(time) : `${day(time)}, ${clock(time)}`;
}

/** Spells out the characters that could break lines or reverse the surrounding text, and spaces that would not show. */
function visible(text) {
  const escape = character => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]|^ | $| (?= )/gu, escape);
}

// ---- updates in place, which keep the selection and the focus

function setText(element, text) {
  if (!element.firstChild) element.append(text);
  else if (element.firstChild.data !== text) element.firstChild.data = text;
}

/** A copy of the selection, because each read of the original between two updates forces a layout. */
let selected = {};
document.onselectionchange = () => selected = {node: getSelection().anchorNode, text: getSelection().toString().trim()};

/** Like setText, but leaves a value alone while the user has selected just that value. */
function setValue(element, text, set = setText) {
  if (!(selected.text && element.contains(selected.node) && element.textContent.includes(selected.text))) set(element, text);
}

/** Like setText, but shows the parts between backticks as code. */
function setProse(element, text) {
  const code = textContent => Object.assign(document.createElement('code'), {textContent});
  if (element.prose !== text) element.replaceChildren(...text.split(/`([^`]+)`/).map((part, i) => i % 2 ? code(part) : part));
  element.prose = text;
}

/** Gives a list one row per item, and reuses the rows of known keys. */
function setRows(list, template, items, keyOf, show) {
  const keys = items.map((item, i) => String(keyOf(item, i)));
  const wanted = new Set(keys);
  [...list.children].filter(row => !wanted.has(row.dataset.key)).forEach(row => row.remove());
  items.forEach((item, i) => {
    if (list.children[i]?.dataset.key !== keys[i]) {
      list.insertBefore(instantiate(template), list.children[i] ?? null);
      list.children[i].dataset.key = keys[i];
    }
    show(list.children[i], item);
  });
  [...list.children].slice(items.length).forEach(row => row.remove());
}

// ---- views

/** The verdict that replaces the server's while the data cannot be trusted. */
function staleVerdict() {
  const source = data ? `${noun()} ${data.self}` : 'this member';
  if (removal?.confirmed || (removal && failure)) {
    const headline = `This ${noun()} ${removal.confirmed ? 'was removed' : 'may have been removed'}`;
    return {severity: 'warning', headline, detail: `Open the page of another ${noun()}.`};
  }
  if (failure) {
    const detail = `${failure}. The cluster may still work: open the page of another ${noun()}.`;
    return {severity: 'critical', headline: `No status from ${source}`, detail};
  }
  // With a member that is known not to answer, every request is slow.
  if (pendingSince && Date.now() - pendingSince > SLOW_MILLIS && !data?.members.some(member => member.silence)) {
    const detail = `Either ${source} or one of its peers is slow to answer.`;
    return {severity: 'warning', headline: 'Waiting for the status …', detail};
  }
  // Browsers pause timers in hidden tabs and during sleep.
  if (!data || Date.now() - dataTime > 2 * TIMEOUT_MILLIS) {
    return {severity: 'unknown', headline: 'Connecting …', detail: ''};
  }
  return null;
}

/** Updates the page. If the focused button disappears, the focus moves to the outcome of its card's actions. */
function render() {
  const button = document.activeElement.closest('button'), output = button?.closest('.card').querySelector('output');
  showData();
  if (button && (button.hidden || button.disabled || !button.isConnected)) output.focus({preventScroll: true});
}

function showProblems(list, problems) {
  setRows(find(list), '#problem', problems, (_, i) => i, (row, text) => setValue(row, text, setProse));
}

function showData() {
  const stale = staleVerdict();
  const verdict = stale ?? data.verdict;
  find('#verdict').dataset.severity = verdict.severity;
  setText(find('#headline'), verdict.headline);
  setText(find('#detail'), verdict.detail);
  const problems = verdict.problems ?? [], folded = problems.slice(UNFOLDED_PROBLEMS);
  showProblems('#problems', problems.slice(0, UNFOLDED_PROBLEMS));
  showProblems('#folded ul', folded);
  find('#folded').hidden = !folded.length;
  setText(find('#folded summary'), `${folded.length} more`);
  document.title = `${verdict.headline} · ${data?.cluster ?? 'Coracle'}`;
  if (!data) return;

  showProblems('#advice', data.advice ?? []);
  setText(find('#cluster'), data.cluster);
  setText(find('#backup'), data.backupAgeSeconds == null ? 'No known backup' : `Last backup ${duration(data.backupAgeSeconds)} ago`);
  setText(find('#age'), `As seen by ${noun()} ${data.self}, ${duration((Date.now() - dataTime) / 1000)} ago`);
  find('main').hidden = false;
  find('main').classList.toggle('stale', Boolean(stale));
  setRows(find('#members'), '#member', data.grid ? hostsByZone() : data.members, member => member.id, (card, member) => {
    showMember(card, member, stale);
    showButtons(card, member);
  });
  showGroups();
  showStore();
  setRows(find('#events'), '#event', data.events, event => event.time + event.text, showEvent);
  showChart(find('#entries'), data.entriesPerSecond, 'No entries in the last five minutes');
  showChart(find('#commits'), data.commitMicros.map(micros => micros / 1000), 'No data; only the leader measures commits');
}

function showMember(card, member, stale) {
  const ownRole = member.role === 'voter' && member.severity === 'ok' ? 'follower' : member.role;
  // Who leads the list of groups says nothing about the groups.
  const role = data.groups && ownRole !== 'learner' ? 'voter' : ownRole;
  const tenure = role === 'leader' && member.severity === 'ok' ? `, leads for ${duration(member.leaderForSeconds)}` : '';
  card.dataset.role = stale ? '' : role;
  card.dataset.severity = stale ? 'unknown' : member.severity;
  setText(find('h2', card), `${capitalized(noun())} ${member.id}`);
  setText(find('.role', card), member.zone ? visible(member.zone) : stale ? `was ${role}` : role);
  find('.role', card).classList.toggle('zone', Boolean(member.zone));
  setProse(find('.refusal', card), member.problem && !member.silence ? `Takes no replicas: ${visible(member.problem)}` : '');
  setText(find('.address', card), member.address);
  setProse(find('.condition', card), stale ? 'Unknown' : member.condition + tenure);

  const transfer = data.transfers?.find(each => each.receiver === member.id);
  find('.transfer', card).hidden = !transfer;
  if (transfer) {
    const {sentBytes, totalBytes} = transfer;
    setText(find('.transfer span', card), `Receiving a snapshot: ${bytes(sentBytes)} of ${bytes(totalBytes)}`);
    find('progress', card).value = sentBytes / (totalBytes || 1);
  }

  const commit = Math.max(member.applied, ...data.members.map(each => each.commit));
  const ofMember = {
    applied: number(member.applied),
    behind: number(commit - member.applied),
    snapshot: member.snapshot ? number(member.snapshot) : 'none',
    term: member.term,
  };
  const ofHost = hostFacts(member);
  const facts = {...ofMember, ...ofHost, disk: member.usableBytes < 0 ? '–' : bytes(member.usableBytes)};
  for (const [name, text] of Object.entries(facts)) {
    const value = find(`.${name}`, card);
    value.hidden = value.previousElementSibling.hidden = !text || name in (data.groups ? ofMember : ofHost);
    setValue(value, member.silence ? '–' : text);
  }
  setText(find('.version', card), member.versionText || '–');
  find('.version', card).title = member.versionText;
}

function showButtons(card, member) {
  const offered = {
    transfer: member.role === 'voter' && member.severity !== 'critical',
    promote: member.role === 'learner',
    demote: member.role !== 'learner' && data.members.length > 1,
    snapshot: member.id === data.self,
    drain: Boolean(data.placement) && member.role !== 'learner' && data.members.length > 1,
    remove: data.members.length > 1,
  };
  find('.actions', card).hidden = data.readOnly;
  for (const button of card.querySelectorAll('button')) {
    button.hidden = !offered[button.name] || (Boolean(data.groups) && !['drain', 'remove'].includes(button.name));
    button.disabled = Boolean(failure);
    button.ariaLabel = `${button.textContent}, ${noun()} ${member.id}`;
    button.onclick = () => act(member.id, button, find('output', card));
  }
}

function showEvent(row, event) {
  row.dataset.severity = event.severity;
  setText(find('time', row), moment(new Date(event.time)));
  setText(find('span', row), visible(event.text));
}

function showChart(chart, values, emptyText) {
  if (!find('svg', chart)) chart.append(instantiate('#chart'));
  const peak = Math.max(...values);
  const magnitude = 10 ** Math.floor(Math.log10(peak || 1));
  const top = [2, 4, 6, 8, 10].map(step => step * magnitude).find(limit => limit >= peak);
  const points = values.map((value, second) => `${second + 1},${100 - 100 * value / top}`).join(' ');
  find('polyline', chart).setAttribute('points', points);
  find('polygon', chart).setAttribute('points', `1,100 ${points} ${values.length},100`);
  setText(find('.top', chart), compact(top));
  setText(find('.middle', chart), compact(top / 2));
  const summary = `${capitalized(noun())} ${data.self}: latest ${number(values.at(-1))}, peak ${number(peak)}`;
  setValue(find('.summary', chart), peak ? summary : emptyText);
}

// ---- requests

/** Resolves to the status and the text of the response; the status is 0 if there is none. */
async function request(path, timeoutMillis, options) {
  try {
    const response = await fetch(base + path, {cache: 'no-store', signal: AbortSignal.timeout(timeoutMillis), ...options});
    // HTML is the error page or the login page of a proxy.
    if (response.headers.get('Content-Type')?.startsWith('text/html')) {
      return {status: 0, text: `Another page answered, with status ${response.status}`};
    }
    return {status: response.status, text: (await response.text()).trim() || `Status ${response.status}`};
  } catch (error) {
    const timedOut = error.name === 'TimeoutError';
    return {status: 0, text: timedOut ? `No answer within ${timeoutMillis / 1000} s` : 'The connection failed'};
  }
}

async function act(id, button, output) {
  if (!confirm(QUESTIONS[button.name](id))) return;
  const status = await post(`cluster/${id}/${button.name}`, button.textContent, output);
  if (button.name === 'remove' && id === data.self && (status < 400 || status >= 500)) removal = {id, confirmed: status === 200};
}

/** Sends an action, shows its outcome, and resolves to the status of the response. */
async function post(path, title, output) {
  const report = (severity, text) => {
    output.dataset.severity = severity;
    setProse(output, `${moment(new Date())} · ${title}: ${text}`);
  };
  report('warning', 'working …');
  // OriginGuard accepts Coracle-Request even if a proxy has rewritten Host.
  const headers = {'Coracle-Request': '1', 'Content-Type': 'application/json'};
  const {status, text} = await request(path, ACTION_TIMEOUT_MILLIS, {method: 'POST', headers});
  if (status === 200) report('ok', 'done');
  else if (status >= 400 && status < 500) report('critical', `refused (${text})`);
  else report('warning', `not confirmed (${text})`);
  return status;
}

async function poll() {
  pendingSince = Date.now();
  const {status, text} = await request('cluster.json', TIMEOUT_MILLIS);
  try {
    if (status !== 200) throw new Error(text);
    const received = JSON.parse(text);
    if (!received.verdict || (received.groups && !received.grid)) throw new Error('It runs an older version now, so this page must be reloaded');
    [data, dataTime, failure] = [received, pendingSince, null];
    if (received.self !== removal?.id) removal = null;
  } catch (error) {
    failure = error.message;
  }
  pendingSince = null;
  setTimeout(poll, POLL_MILLIS);
  render();
}

poll();
setInterval(render, POLL_MILLIS);
