@import io.holdfast.node.console.*
@import io.holdfast.web.page.StaticAssets
@import io.holdfast.web.page.PageFormat
@param ConsoleRequest visit
@param String title
@param gg.jte.Content content
@param String look = null
<!doctype html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <meta name="htmx-config" content='{"includeIndicatorStyles":false,"allowEval":false,"allowScriptTags":false,"historyCacheSize":0}'>
  <title>${title} · Holdfast ${visit.place().cluster()}</title>
  <link rel="icon" href="${StaticAssets.of("logo.svg")}">
  <link rel="stylesheet" href="${StaticAssets.of("uplot.css")}">
  <link rel="stylesheet" href="${StaticAssets.of("holdfast.css")}">
  <script src="${StaticAssets.of("holdfast.js")}" defer></script>
  @if(visit.isSignedIn())
    <script src="${StaticAssets.of("htmx.js")}" defer></script>
    <script src="${StaticAssets.of("live.js")}" defer></script>
  @endif
</head>
<body class="${look}" data-method="${visit.request().getMethodName()}">
@template.kit.icons()
${content}
<div class="toasts" role="status" aria-live="polite">
  !{var asOf = visit.behind().orElse(visit.now());}
  <p class="notice warn" id="age" data-behind="${visit.behind().isPresent() ? "yes" : ""}" hidden="${asOf.isAfter(visit.now().minusSeconds(10))}">@template.kit.i("clock")<span>This page is as of ${PageFormat.clock(asOf)}. <span id="silent" hidden>Node ${visit.place().node()} does not answer. <span id="elsewhere"></span></span></span></p>
  @if(!visit.toast().isEmpty())<div class="toast">${visit.toast()}</div>@endif
</div>
</body>
</html>
