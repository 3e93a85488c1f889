@import io.holdfast.node.api.*
@import io.holdfast.web.page.ErrorPages
@import io.holdfast.portal.*
@param PortalRequest stay
@param ErrorPages.Shown model
!{gg.jte.Content said = @`<div class="empty">@template.kit.i("warn")<h1>${model.title()}</h1><p>${model.what()}</p><p>${model.next()}</p><a class="btn" href="/">To my data</a></div>`;}
@if(model.framed())
  @template.page(stay = stay, title = model.title(), at = "", content = said)
@else
  @template.bare(stay = stay, title = model.title(), look = "login", content = @`<main id="main">${said}</main>`)
@endif
