// Keeps a page true. The node says when the record has changed; the page is then asked for again, and each part with an id and
// data-live is put in the place of its old self. data-live="1" asks for that every second, as long as it stands there.
const CALM = 15000, OLD = 18000, PATIENCE = 20000;
const served = new Map($$('[data-live]').map(part => [part.id, part.innerHTML]));
const FOCUSABLE = 'a[href], button, input, select, textarea, summary, [tabindex]';
let heard = Date.now(), ended = Date.now(), took = 0, asking = false, leaving = 0, stream;
let changed = Boolean($('#age').dataset.behind);

const isTyped = field => field.options ? isChosen(field) : field.type === 'checkbox' || field.type === 'radio'
    ? field.checked !== field.defaultChecked : field.value !== field.defaultValue;

// What a person has opened, scrolled, typed or focused stays so.
function replace(part, fresh) {
  for (const {name} of [...part.attributes]) if (!fresh.hasAttribute(name) && name !== 'open') part.removeAttribute(name);
  for (const {name, value} of fresh.attributes) if (name !== 'open') part.setAttribute(name, value);
  if (served.get(part.id) === fresh.innerHTML || $('dialog[open]', part)) return;
  served.set(part.id, fresh.innerHTML);
  const key = control => [control.tagName, control.name, control.type === 'checkbox' && control.value, control.getAttribute('href'), control.form?.getAttribute('action')].join();
  const alike = wanted => $$(FOCUSABLE, part).filter(control => key(control) === wanted);
  const twin = control => { const wanted = key(control), at = alike(wanted).indexOf(control); return () => alike(wanted)[at]; };
  const focused = twin(document.activeElement);
  const typed = $$('input, textarea, select', part).filter(isTyped).map(field => [twin(field), field]);
  const open = $$('details', part).map(details => details.open);
  const place = log => log.scrollHeight - log.scrollTop - log.clientHeight < 8 ? 1e9 : log.scrollTop;
  const scrolled = $$('.log', part).map(place), own = place(part);
  part.replaceChildren(...fresh.cloneNode(true).childNodes);
  typed.forEach(([now, field]) => now()?.replaceWith(field));
  $$('details', part).forEach((details, i) => details.open = open[i] ?? details.open);
  $$('.log', part).forEach((log, i) => log.scrollTop = scrolled[i] ?? 1e9);
  part.scrollTop = own;
  confirmations();
  selection();
  focused()?.focus({preventScroll: true});
  window.htmx?.process(part);
  $$('[data-chart]', part).forEach(draw);
}

async function refresh() {
  const began = Date.now(), whole = document.body.dataset.method === 'GET' && $('main [data-live], main[data-live]');
  asking = true;
  changed = false;
  try {
    const answer = await fetch(whole ? location.href : '/frame', {headers: {'Holdfast-Refresh': '1'}, signal: AbortSignal.timeout(PATIENCE)});
    const page = new DOMParser().parseFromString(await answer.text(), 'text/html');
    if (Date.now() - leaving < PATIENCE) return;
    if (answer.redirected) return document.body.dataset.method === 'GET' ? location.reload() : location.assign('/');
    $('#silent').hidden = true;
    if (!answer.ok) return;
    const parts = whole ? $$('[data-live]') : $$('[data-live]:not(main, main *)');
    if (whole && parts.some(part => !page.getElementById(part.id) && !part.parentElement.closest('[data-live]'))) return location.reload();
    for (const part of parts) if (part.isConnected && page.getElementById(part.id)) replace(part, page.getElementById(part.id));
    if (whole) document.title = page.title;
    $('#age').replaceWith($('#age', page));
    changed ||= Boolean($('#age').dataset.behind);
    heard = Date.now();
  } catch {
    $('#silent').hidden = false;
    $('#elsewhere').replaceChildren(...$('#consoles')?.cloneNode(true).childNodes ?? []);
  } finally {
    asking = false;
    ended = Date.now();
    took = ended - began;
  }
}

// A tab that nobody sees costs nothing, and leaves its connection to the others: a browser has six.
function tick() {
  if (document.hidden) {
    stream?.close();
    return;
  }
  // The portal has no events: its pages ask by the clock alone.
  if (!$('.portal') && (!stream || stream.readyState === EventSource.CLOSED && Date.now() - heard < 1000)) {
    stream = new EventSource('/events');
    stream.onmessage = event => changed ||= event.data === 'changed';
    stream.onerror = () => changed = true; // the node may be gone
  }
  if (Date.now() - heard > OLD) {
    $('#age').hidden = false;
    $$('main [data-live], #siteline').forEach(part => part.setAttribute('aria-busy', 'true'));
  }
  // However busy the cluster is, a page that nobody waits at takes half a hundredth of the node's time.
  const wanted = Math.min(CALM, ...$$('[data-live]').map(part => 1000 * part.dataset.live || CALM));
  if (!asking && Date.now() - ended >= Math.min(wanted, changed ? 200 * took : CALM)) refresh();
}
if (served.size) {
  setInterval(tick, 250);
  document.addEventListener('visibilitychange', tick);
  addEventListener('pagehide', () => stream?.close());
  document.addEventListener('submit', event => leaving = event.defaultPrevented ? 0 : Date.now());
}

// Charts. uPlot is fetched for the first one, takes its colours from the tokens, and draws again when they change.
let plotter;
const plots = new Set();
async function draw(box) {
  await (plotter ??= new Promise(onload => document.head.append(Object.assign(document.createElement('script'), {src: box.dataset.script, onload}))));
  for (const plot of plots) if (!plot.root.isConnected || box.contains(plot.root)) { plot.destroy(); plots.delete(plot); }
  if (!box.clientWidth) return;
  const colour = name => { box.style.color = `var(--${name})`; return getComputedStyle(box).color; };
  const bars = box.dataset.chart === 'bars', x = JSON.parse(box.dataset.x), span = x.at(-1) - x[0], edge = bars ? span / x.length / 2 : 0;
  const axis = {stroke: colour('soft'), font: '11px ' + getComputedStyle(box).fontFamily, grid: {stroke: colour('line'), width: 1}, ticks: {show: false}};
  plots.add(new uPlot({
    width: box.clientWidth, height: box.clientHeight, padding: [8, 24, 0, 0], cursor: {y: false}, legend: {show: false},
    scales: {x: {range: (_, min, max) => [min - edge, max + edge]}, y: {range: (_, min, max) => [0, max * 1.1 || 1]}},
    axes: [{...axis, grid: {show: false}, space: 70, size: 26, values: span > 172800 ? '{D} {MMM}' : span > 900 ? '{HH}:{mm}' : '{HH}:{mm}:{ss}'},
      {...axis, size: 44, space: 36}],
    series: [{}, {stroke: colour('accent'), width: bars ? 0 : 1.5, points: {show: false},
      fill: colour('accent').replace(')', bars ? ', .75)' : ', .12)'), ...(bars && {paths: uPlot.paths.bars({size: [.62, 24]})})}],
  }, [x, JSON.parse(box.dataset.y)], box));
}
const drawAll = () => $$('[data-chart]').forEach(draw);
drawAll();
addEventListener('resize', drawAll);
document.addEventListener('theme', drawAll);
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', drawAll);

// What htmx could not fetch is said where it would have stood.
for (const failure of ['htmx:responseError', 'htmx:sendError']) document.addEventListener(failure, ({detail}) => {
  const said = $$('[data-problem] p', new DOMParser().parseFromString(detail.xhr.responseText, 'text/html')).map(p => p.textContent).join(' ');
  if (detail.target.previousElementSibling?.matches('p.error')) detail.target.previousElementSibling.remove();
  detail.target.before(Object.assign(document.createElement('p'), {className: 'error', role: 'alert', textContent: said || 'The node does not answer.'}));
});
