@import io.holdfast.node.api.*
@import io.holdfast.web.page.StaticAssets
@import io.holdfast.web.page.PageFormat
@import io.holdfast.portal.*
@param PortalRequest stay
@param String title
@param String look
@param gg.jte.Content content
<!doctype html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <title>${title} · ${stay.portalName()}</title>
  <link rel="icon" href="${StaticAssets.url("logo.svg")}">
  <link rel="stylesheet" href="${StaticAssets.url("holdfast.css")}">
  <script src="${StaticAssets.url("holdfast.js")}" defer></script>
  <script src="${StaticAssets.url("live.js")}" defer></script>
</head>
<body class="${look}" data-method="${stay.httpRequest().getMethodName()}">
@template.kit.icons()
${content}
<div class="toasts" role="status" aria-live="polite">
  <p class="notice warn" id="age" hidden>@template.kit.i("clock")<span>This page is as of ${PageFormat.timeOfDay(stay.now())}. <span id="silent" hidden>The portal does not answer.<span id="elsewhere"></span></span> Your backups do not depend on it.</span></p>
  @if(!stay.toast().isEmpty())<div class="toast">${stay.toast()}</div>@endif
</div>
</body>
</html>
