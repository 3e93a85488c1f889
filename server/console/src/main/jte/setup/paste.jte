@import io.holdfast.web.page.PageFormat
@param io.holdfast.node.console.setup.ClientOnboardingProgress.Line line
<small>Paste this there, as root. It is a secret, and works once, until ${PageFormat.timestamp(line.expiry())}.@if(line.line().startsWith("echo")) This node has no agent archive to serve: install the agent there first.@endif</small>
@template.kit.cli(line.line())
<small>This page updates automatically.<noscript> Without JavaScript, reload it.</noscript></small>
