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
  <title>${title} · Holdfast ${visit.nodeInfo().cluster()}</title>
  <link rel="icon" href="${StaticAssets.url("logo.svg")}">
  <link rel="stylesheet" href="${StaticAssets.url("uplot.css")}">
  <link rel="stylesheet" href="${StaticAssets.url("holdfast.css")}">
  <script src="${StaticAssets.url("holdfast.js")}" defer></script>
  @if(visit.isSignedIn())
    <script src="${StaticAssets.url("htmx.js")}" defer></script>
    <script src="${StaticAssets.url("live.js")}" defer></script>
  @endif
</head>
<body class="${look}" data-method="${visit.httpRequest().getMethodName()}">
@template.kit.icons()
${content}
<div class="toasts" role="status" aria-live="polite">
  !{var asOf = visit.oldestStaleTime().orElse(visit.now());}
  <p class="notice warn" id="age" data-behind="${visit.oldestStaleTime().isPresent() ? "yes" : ""}" hidden="${asOf.isAfter(visit.now().minusSeconds(10))}">@template.kit.i("clock")<span>This page is as of ${PageFormat.timeOfDay(asOf)}. <span id="silent" hidden>Node ${visit.nodeInfo().node()} does not answer. <span id="elsewhere"></span></span></span></p>
  @if(!visit.toast().isEmpty())<div class="toast">${visit.toast()}</div>@endif
</div>
</body>
</html>
