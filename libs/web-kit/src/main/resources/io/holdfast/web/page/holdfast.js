// What the product ships beside htmx: small things that every page shares. No inline script, no framework.
const $ = (selector, root = document) => root.querySelector(selector);
const $$ = (selector, root = document) => [...root.querySelectorAll(selector)];

const theme = localStorage.getItem('theme');
if (theme) document.documentElement.dataset.theme = theme;

function toast(text) {
  const box = $('.toasts');
  if (!box) return;
  const item = Object.assign(document.createElement('div'), {className: 'toast', textContent: text});
  box.append(item);
  setTimeout(() => item.remove(), 5000);
}

document.addEventListener('click', async event => {
  const hit = selector => event.target.closest(selector);
  if (hit('[data-theme-toggle]')) {
    const dark = getComputedStyle(document.documentElement).colorScheme === 'dark'
        || (!document.documentElement.dataset.theme && matchMedia('(prefers-color-scheme: dark)').matches);
    localStorage.setItem('theme', document.documentElement.dataset.theme = dark ? 'light' : 'dark');
    document.dispatchEvent(new Event('theme'));
  } else if (hit('[data-copy]')) {
    await navigator.clipboard?.writeText(hit('.cli').querySelector('code').textContent);
    toast('Command copied');
  } else if (hit('[data-print]')) {
    print();
  } else if (hit('[data-menu]')) {
    const open = $('#nav').classList.toggle('open');
    hit('[data-menu]').setAttribute('aria-expanded', open);
  } else if (hit('[data-palette]')) {
    $('#palette').showModal();
  } else if (hit('[data-dialog]')) {
    document.getElementById(hit('[data-dialog]').dataset.dialog).showModal();
  } else if (hit('[data-close]') || event.target.matches('dialog')) {
    hit('dialog')?.close();
  } else if (hit('tr[data-href]') && !hit('a, button, input, .pick')) {
    location.href = hit('tr[data-href]').dataset.href;
  }
});

// Typed confirmation: the button wakes up when the text is right. The server checks it again, also for a page without script.
function confirmations() {
  $$('[data-expect]').forEach(input => $('button:not([type="button"])', input.form).disabled =
      input.value.trim().toLowerCase() !== input.dataset.expect.toLowerCase());
}
confirmations();
document.addEventListener('input', confirmations);
$$('.toast').forEach(item => setTimeout(() => item.remove(), 8000));

// Multiple selection: "all" also means the rows of other pages, so it ends when one row is deselected.
function selection(changed) {
  const form = $('#selection');
  if (!form) return;
  const rows = $$('input[form="selection"]'), all = form.elements.all;
  if (rows.includes(changed)) all.checked = false;
  else if (changed === all || all.checked) rows.forEach(row => row.checked = all.checked);
  $$('[data-needs-selection]').forEach(button => button.disabled = !rows.some(row => row.checked));
}
addEventListener('pageshow', () => selection());
document.addEventListener('change', event => selection(event.target));

// A choice that is not shown yet: buttons that would act on what is still shown wait for Show.
const isChosen = select => select.selectedIndex !== Math.max(0, [...select.options].findIndex(option => option.defaultSelected));
function unshown() {
  const waits = $$('[data-shows] :is(select, input[type="date"])').some(field => field.options ? isChosen(field) : field.value !== field.defaultValue);
  $$('[data-shown]').forEach(part => Object.assign(part, part.matches('button') ? {disabled: waits, title: waits ? 'Press Show first' : ''} : {inert: waits}));
}
addEventListener('pageshow', unshown);
document.addEventListener('change', unshown);

// A sign-in link or code works once, and the browser would show the refusal of a second click.
let signsIn = 0;
document.addEventListener('submit', event => {
  if (!event.target.closest('.login')) return;
  if (Date.now() - signsIn < 3000) event.preventDefault();
  else signsIn = Date.now();
});

// "/" finds, "g" and a letter goes: d disaster recovery, j jobs, c clients, r restore, p policies, o overview.
const places = {o: '/', d: '/dr', j: '/jobs', c: '/clients', r: '/restore', p: '/policies'};
let went = 0;
document.addEventListener('keydown', event => {
  if (event.target.closest('#palette')) {
    const links = $$('#palette li:not([hidden]) a');
    const step = {ArrowDown: 1, ArrowUp: -1}[event.key];
    if (step) links.at((links.indexOf(document.activeElement) + step) % links.length)?.focus();
    if (event.key === 'Enter' && event.target.matches('input')) links[0]?.click();
    if (step) event.preventDefault();
    return;
  }
  if (event.target.closest('input, textarea, select') || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === '/' && $('#palette')) {
    event.preventDefault();
    $('#palette').showModal();
  } else if (event.key === 'g') {
    went = Date.now();
  } else if (Date.now() - went < 1000 && places[event.key] && $('#palette')) {
    location.href = places[event.key];
  }
});
