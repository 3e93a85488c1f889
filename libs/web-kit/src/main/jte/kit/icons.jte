<svg xmlns="http://www.w3.org/2000/svg" hidden>
  <symbol id="i-logo" viewBox="0 0 20 20"><path d="M5 3v14M15 3v14" stroke-width="3.2"/><path d="M5 10h10" stroke-width="2"/></symbol>
  <symbol id="i-overview" viewBox="0 0 16 16"><path d="M2.5 11.5a5.5 5.5 0 1 1 11 0M8 11.5l2.5-4"/></symbol>
  <symbol id="i-jobs" viewBox="0 0 16 16"><path d="M2.5 4h6M2.5 8h4M2.5 12h4M10 7.5v5l4-2.5z"/></symbol>
  <symbol id="i-client" viewBox="0 0 16 16"><rect x="2.5" y="2.5" width="11" height="4.5" rx="1"/><rect x="2.5" y="9" width="11" height="4.5" rx="1"/><path d="M5 4.75h.01M5 11.25h.01"/></symbol>
  <symbol id="i-restore" viewBox="0 0 16 16"><path d="M3 3v3.5h3.5M3.3 6.5a5.2 5.2 0 1 1-.4 3M8 5.5V8l2 1.5"/></symbol>
  <symbol id="i-group" viewBox="0 0 16 16"><rect x="1.8" y="5.8" width="4.4" height="4.4" rx="1"/><path d="M6.5 8h3M9.5 3.5V12.5M9.5 3.5H11M9.5 8H11M9.5 12.5H11M13 3.5h.01M13 8h.01M13 12.5h.01" /></symbol>
  <symbol id="i-dr" viewBox="0 0 16 16"><rect x="1.8" y="4" width="4" height="8" rx="1"/><rect x="10.2" y="4" width="4" height="8" rx="1"/><path d="M6 8h4M8.5 6.5 10 8 8.5 9.5"/></symbol>
  <symbol id="i-policy" viewBox="0 0 16 16"><rect x="2.5" y="3.5" width="11" height="10" rx="1.2"/><path d="M2.5 6.5h11M5.5 2v2.5M10.5 2v2.5M6 10l1.5 1.5L10.3 9"/></symbol>
  <symbol id="i-replication" viewBox="0 0 16 16"><path d="M2.5 5.5h10M10 3l2.5 2.5L10 8M13.5 10.5h-10M6 8l-2.5 2.5L6 13"/></symbol>
  <symbol id="i-search" viewBox="0 0 16 16"><circle cx="7" cy="7" r="4.5"/><path d="m10.5 10.5 3 3"/></symbol>
  <symbol id="i-check" viewBox="0 0 16 16"><path d="m3 8.5 3.2 3.2L13 5"/></symbol>
  <symbol id="i-cross" viewBox="0 0 16 16"><path d="m4 4 8 8M12 4l-8 8"/></symbol>
  <symbol id="i-warn" viewBox="0 0 16 16"><path d="M8 2.2 14.3 13H1.7zM8 6.3v3M8 11.2h.01"/></symbol>
  <symbol id="i-info" viewBox="0 0 16 16"><circle cx="8" cy="8" r="5.8"/><path d="M8 7.5V11M8 5.2h.01"/></symbol>
  <symbol id="i-half" viewBox="0 0 16 16"><circle cx="8" cy="8" r="5"/><path d="M8 3a5 5 0 0 0 0 10z" fill="currentColor"/></symbol>
  <symbol id="i-unknown" viewBox="0 0 16 16"><circle cx="8" cy="8" r="5.8" stroke-dasharray="2.4 2"/><path d="M6.4 6.6a1.7 1.7 0 1 1 2.4 1.5c-.6.3-.8.6-.8 1.1M8 11.2h.01"/></symbol>
  <symbol id="i-clock" viewBox="0 0 16 16"><circle cx="8" cy="8" r="5.8"/><path d="M8 4.8V8l2.2 1.6"/></symbol>
  <symbol id="i-play" viewBox="0 0 16 16"><path d="M5 3.5v9l7-4.5z"/></symbol>
  <symbol id="i-stop" viewBox="0 0 16 16"><rect x="4" y="4" width="8" height="8" rx="1"/></symbol>
  <symbol id="i-copy" viewBox="0 0 16 16"><rect x="5.5" y="5.5" width="8" height="8" rx="1.2"/><path d="M10.5 3.2a.7.7 0 0 0-.7-.7H3.2a.7.7 0 0 0-.7.7v6.6a.7.7 0 0 0 .7.7"/></symbol>
  <symbol id="i-theme" viewBox="0 0 16 16"><circle cx="8" cy="8" r="5.5"/><path d="M8 2.5a5.5 5.5 0 0 1 0 11z" fill="currentColor"/></symbol>
  <symbol id="i-menu" viewBox="0 0 16 16"><path d="M2.5 4.5h11M2.5 8h11M2.5 11.5h11"/></symbol>
  <symbol id="i-folder" viewBox="0 0 16 16"><path d="M2 12V4.2c0-.4.3-.7.7-.7h3l1.5 1.7h6.1c.4 0 .7.3.7.7V12c0 .4-.3.7-.7.7H2.7A.7.7 0 0 1 2 12z"/></symbol>
  <symbol id="i-file" viewBox="0 0 16 16"><path d="M4 2.5h5l3 3v8H4zM9 2.5v3h3"/></symbol>
  <symbol id="i-right" viewBox="0 0 16 16"><path d="m6 3.5 4.5 4.5L6 12.5"/></symbol>
  <symbol id="i-print" viewBox="0 0 16 16"><path d="M4.5 6V2.5h7V6M4.5 11.5h-2V6h11v5.5h-2M4.5 9.5h7v4h-7z"/></symbol>
  <symbol id="i-download" viewBox="0 0 16 16"><path d="M8 2.5v7M5 7l3 3 3-3M2.5 13.5h11"/></symbol>
  <symbol id="i-seal" viewBox="0 0 16 16"><path d="M8 1.8 9.8 3l2.1.1.6 2 1.6 1.4-.7 2 .2 2.1-2 .8-1.2 1.7-2-.6-2 .6-1.3-1.7-2-.8.3-2.1-.8-2L4 5.1l.6-2L6.7 3z"/><path d="m5.8 8 1.6 1.6 3-3.2"/></symbol>
  <symbol id="i-mail" viewBox="0 0 16 16"><rect x="2" y="3.5" width="12" height="9" rx="1.2"/><path d="m2.5 4.5 5.5 4 5.5-4"/></symbol>
  <symbol id="i-user" viewBox="0 0 16 16"><circle cx="8" cy="5.5" r="2.7"/><path d="M3 13.500c.5-2.6 2.4-4 5-4s4.5 1.4 5 4"/></symbol>
  <symbol id="i-plus" viewBox="0 0 16 16"><path d="M8 3v10M3 8h10"/></symbol>
  <symbol id="i-more" viewBox="0 0 16 16"><path d="M3.5 8h.01M8 8h.01M12.5 8h.01" stroke-width="2"/></symbol>
  <symbol id="i-chart" viewBox="0 0 16 16"><path d="M2.5 13.500h11M4.5 11V7.500M8 11V3.500M11.5 11V6"/></symbol>
  <symbol id="i-gear" viewBox="0 0 16 16"><path d="M2.5 4.500h5M11 4.500h2.500M2.5 11.500H5M8.5 11.500h5"/><circle cx="9.2" cy="4.5" r="1.7"/><circle cx="6.7" cy="11.5" r="1.7"/></symbol>
</svg>
