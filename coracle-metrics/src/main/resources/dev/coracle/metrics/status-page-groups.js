
// ---- the groups of a host. StatusPage appends this file to status-page.js.

/** The last answer about the name in the search field: the name, and either the group or a note. */
let lookup = {};
let lookupPending = false, lookupDue = 0;

const wantedGroup = () => find('#group-name').value.trim();

function showGroups() {
  const card = find('#groups'), groups = data.groups;
  card.hidden = !groups;
  if (!groups) return;
  setValue(find('.counts', card), `${groups.count} ${data.placement ? 'with a replica here' : 'in all'}. On node ${data.self}: ${groups.leading} leading, `
    + `${groups.leaderless} without a leader, ${groups.stopped} stopped, ${groups.toleratingNoFailure} tolerating no failure.`);

  const name = wantedGroup();
  const found = lookup.name === name ? lookup : {note: 'Loading …'};
  const rows = !name ? groups.worst : found.group ? [found.group] : [];
  const partial = rows.length < groups.count ? `The ${rows.length} worst:` : '';
  setText(find(':scope > .summary', card), name ? found.note ?? '' : partial);
  find('table', card).hidden = !rows.length;
  setRows(find('tbody', card), '#group', rows, group => group.name, showGroup);
  if (name && !lookupPending && (lookup.name !== name || Date.now() >= lookupDue)) lookUpGroup(name);

  const balance = find('[name=balance]', card);
  balance.hidden = data.readOnly;
  balance.disabled = Boolean(failure);
  balance.onclick = () => act(data.self, balance, find('output', card));
}

function groupCondition(group) {
  if (group.state === 'stopped') return ['warning', 'Stopped'];
  if (group.state === 'starting') return ['warning', 'Starting'];
  if (group.leader === '0') return ['critical', 'Has no leader'];
  if (group.unreadyReason) return ['warning', 'Not ready'];
  if (group.warnings.length) return ['warning', 'Needs attention'];
  if (group.toleratedFailures === 0 && group.voters.length > 2) return ['warning', 'Tolerates no failure'];
  return ['ok', 'Running'];
}

function showGroup(row, group) {
  const [severity, condition] = groupCondition(group);
  const running = group.state === 'running';
  row.dataset.severity = severity;
  setText(find('bdi', row), visible(group.name));
  setText(find('.role', row), visible(group.type));
  setText(find('.condition', row), condition);
  setValue(find('.summary', row), visible(group.problem || group.warnings.join('. ') || group.unreadyReason));
  setText(find('.leader', row), group.leader === '0' ? '–' : `Node ${group.leader}`);
  setValue(find('.applied', row), running ? number(group.applied) : '–');
  setValue(find('.behind', row), running ? number(Math.max(0, group.commit - group.applied)) : '–');
}

function showPlacement() {
  const card = find('#placement'), placement = data.placement;
  card.hidden = !placement;
  if (!placement) return;
  setValue(find('.counts', card),
    `Moves: ${placement.moving.length} under way, ${placement.planned} planned${placement.paused ? ', paused' : ''}.`);
  setRows(find('tbody', card), '#share', placement.hosts, host => host.id, (row, host) => {
    row.dataset.severity = host.problem ? 'warning' : 'ok';
    setText(find('th', row), `Node ${host.id}`);
    setText(find('.condition', row), host.problem ? 'Takes no replicas' : 'Takes replicas');
    setValue(find('.summary', row), visible(host.problem));
    setText(find('.zone', row), visible(host.zone) || '–');
    setValue(find('.replicas', row), number(host.replicas));
    setValue(find('.leaders', row), number(host.leaders));
  });
  setRows(find('.moves', card), '#move', placement.moving, move => move.group, (item, move) => setText(item,
    `${visible(move.group)} moves${move.from.length ? ` from node ${move.from.join(', ')}` : ''}${move.to === '0' ? '' : ` to node ${move.to}`}.`));
}

async function lookUpGroup(name) {
  lookupPending = true;
  // Other text is no group's name, and could lead to another path.
  const {status, text} = /^[a-z\d][\w.-]*(\/\d+)?$/i.test(name)
    ? await request(`groups/${name}`, TIMEOUT_MILLIS)
    : await {status: 404, text: 'No group can have this name.'};
  [lookupPending, lookupDue] = [false, Date.now() + POLL_MILLIS / 2];
  lookup = status === 200 ? {name, group: JSON.parse(text)} : {name, note: text};
  showGroups();
}

find('#group-name').oninput = showGroups;
