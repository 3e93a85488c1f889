@import io.holdfast.node.api.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.portal.*
@param PortalRequest stay
@param Moment at
<time datetime="${at.iso()}" title="${PageFormat.timestamp(at)}">${stay.formatRelative(at)}</time>