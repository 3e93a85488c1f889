@import io.holdfast.node.api.*
@import io.holdfast.web.page.Words
@import io.holdfast.portal.*
@param Stay stay
@param Moment at
<time datetime="${at.iso()}" title="${Words.exact(at)}">${stay.when(at)}</time>