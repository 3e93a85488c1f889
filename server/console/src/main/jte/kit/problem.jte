@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.*
@import io.holdfast.web.page.ErrorPages
@param ConsoleRequest visit
@param ErrorPages.Shown model
!{gg.jte.Content said = @`<div class="empty" data-problem>@template.kit.i("warn")<h1>${model.title()}</h1><p>${PageText.of(model.what())}</p><p>${model.next()}</p><a class="btn" href="/">To the overview</a></div>`;}
@if(model.framed())
  @template.kit.page(visit = visit, title = model.title(), content = said)
@else
  @template.kit.bare(visit = visit, title = model.title(), look = "login", content = @`<main id="main">${said}</main>`)
@endif
