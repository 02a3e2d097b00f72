
// ---- the grid of groups by hosts. StatusPage appends this file to status-page.js.

/** Each poll updates every row, so their number is bounded. The search finds the other groups. */
const MAX_ROWS = 500;

const SYMBOLS = {
  leader: 'leader',
  follower: 'follower',
  arriving: 'arriving',
  leaving: 'leaving',
  behind: 'not ready',
  stopped: 'stopped',
  silent: 'no answer',
};

const naturally = new Intl.Collator('en', {numeric: true}).compare;

/** The data and the search text that the grid shows. */
let drawn = {};

function hostsByZone() {
  return data.members
    .map(member => ({zone: '', ...data.grid.hosts.find(host => host.id === member.id), ...member}))
    .sort((a, b) => naturally(a.zone, b.zone) || naturally(a.id, b.id));
}

/** The lines of a host's card. Empty ones are hidden. */
function hostFacts(host) {
  const own = data.grid?.groups.filter(group => host.id in group.replicas) ?? [];
  const sizes = own.map(group => group.bytes).filter(size => size >= 0);
  const unlessZero = count => count ? number(count) : '';
  return {
    leads: `${own.filter(group => group.replicas[host.id] === 'leader').length} of ${own.length}`,
    leaderless: unlessZero(host.groups?.leaderless),
    'catching-up': unlessZero(host.groups?.behind),
    stopped: unlessZero(host.groups?.stopped),
    states: sizes.length ? bytes(sizes.reduce((sum, size) => sum + size)) : '–',
    heap: host.heapBytes > 0 ? `${Math.round(100 * host.usedHeapBytes / host.heapBytes)} % of ${bytes(host.heapBytes)}` : '–',
  };
}

function showGroups() {
  const card = find('#groups'), search = find('#group-name').value.trim().toLowerCase();
  card.hidden = !data.grid;
  if (!data.grid) return;

  const balance = find('[name=balance]', card);
  balance.hidden = data.readOnly;
  balance.disabled = Boolean(failure);
  balance.onclick = () => act(data.self, balance, find('output', card));
  if (drawn.data === data && drawn.search === search) return;
  drawn = {data, search};

  const rank = group => group.severity === 'critical' ? 0 : group.move ? 1 : group.severity === 'warning' ? 2 : 3;
  const groups = data.grid.groups
    .filter(group => group.name.toLowerCase().includes(search))
    .sort((a, b) => rank(a) - rank(b) || naturally(a.name, b.name))
    .slice(0, MAX_ROWS);
  const hosts = hostsByZone().map((host, i, all) => ({...host, beginsZone: host.zone !== all[i - 1]?.zone}));
  setText(find('.counts', card), describeMoves());
  setText(find('.shown', card), `${number(groups.length)} of ${number(data.grid.groups.length)} groups; outages, moves and warnings first`);
  showColumns(hosts);
  setRows(find('tbody', card), '#group', groups, group => group.name, (row, group) => {
    showGroup(row, group);
    showReplicas(row, group, hosts);
  });
}

function describeMoves() {
  if (!data.grid.hosts.length) return 'Zones, sizes and moves are not known yet';
  const {moving = [], planned = 0, paused} = data.placement ?? {};
  return moving.length || planned || paused ? `Moves: ${moving.length} under way, ${planned} planned${paused ? ', paused' : ''}` : '';
}

function showColumns(hosts) {
  const show = (row, columns) => setRows(find(row), '#column', columns, (_, i) => i, (cell, column) => {
    setText(cell, column.text ?? '');
    Object.assign(cell, {colSpan: column.span ?? 1, className: column.kind ?? '', title: column.title ?? ''});
    cell.dataset.severity = column.severity ?? '';
  });
  const zones = hosts.filter(host => host.beginsZone).map(({zone, zoneAtRisk}) => {
    const own = hosts.filter(host => host.zone === zone);
    const [severity, title] = own.every(host => host.silence) ? ['critical', 'No host of this zone answers']
      : zoneAtRisk ? ['warning', 'The cluster depends on this zone'] : [];
    const text = visible(zone) || (own.length === hosts.length ? 'Hosts' : 'no zone');
    return {text, span: own.length, kind: 'replica edge', severity, title};
  });
  show('#grid .zones', [{}, ...zones, {span: 4, kind: 'state'}]);
  show('#grid .hosts', [
    {text: 'Group'},
    ...hosts.map(host => ({
      text: host.id,
      kind: host.beginsZone ? 'replica edge' : 'replica',
      severity: host.severity === 'ok' ? '' : host.severity,
      title: `Host ${host.id}, ${host.address}: ${host.condition}`,
    })),
    {text: 'State', kind: 'state'},
    ...['Size', 'Timers', 'Idempotency keys'].map(text => ({text, kind: 'figure'})),
  ]);
}

function showGroup(row, group) {
  const {move, progress} = group;
  row.dataset.severity = group.severity;
  setText(find('th', row), visible(group.name));
  setText(find('.condition', row), group.condition);
  setText(find('.move', row), move ? `${move.from.join(', ') || 'new'} → ${move.to === '0' ? 'removed' : move.to}` : '');
  find('progress', row).hidden = !progress;
  if (progress) find('progress', row).value = group.bytes > 0 ? progress.bytes / group.bytes : 0;
  setText(find('.progress', row), progress ? `${bytes(progress.bytes)}, for ${duration(progress.seconds)}` : '');
  setValue(find('.notes', row), visible([progress?.lastFailure, ...group.notes].filter(Boolean).join('. ')), setProse);
  setValue(find('.size', row), group.bytes < 0 ? '–' : bytes(group.bytes));
  setValue(find('.timers', row), group.timers < 0 ? '–' : number(group.timers));
  setValue(find('.keys', row), group.keys < 0 ? '–' : number(group.keys));
}

function showReplicas(row, group, hosts) {
  const cells = row.getElementsByClassName('replica');
  while (cells.length < hosts.length) find('.state', row).before(instantiate('#replica'));
  while (cells.length > hosts.length) cells[0].remove();
  [...cells].forEach((cell, i) => {
    const host = hosts[i], symbol = cell.firstChild, reported = group.replicas[host.id] ?? '';
    const state = group.move?.from.includes(host.id) && ['follower', 'behind'].includes(reported) ? 'leaving' : reported;
    const title = `Host ${host.id}: ${SYMBOLS[state] ?? 'no replica'}`;
    cell.classList.toggle('edge', host.beginsZone);
    cell.classList.toggle('down', Boolean(host.silence));
    if (symbol.title !== title) [symbol.title, symbol.dataset.state] = [title, state];
  });
}

setRows(find('#legend'), '#symbol', Object.keys(SYMBOLS), state => state, (item, state) => {
  find('i', item).dataset.state = state;
  setText(find('span', item), SYMBOLS[state]);
});
find('#group-name').oninput = showGroups;
