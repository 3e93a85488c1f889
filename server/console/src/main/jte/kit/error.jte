@import io.holdfast.node.console.CommandLink
@import io.holdfast.web.page.ErrorPages
@import io.holdfast.web.page.PageText
@param io.holdfast.node.api.ApiException error
@if(error != null)
  !{var link = CommandLink.lastIn(error.next()).orElse(null);}
  <div class="notice bad" role="alert">@template.kit.i("cross")<div><b>${ErrorPages.title(error)}.</b> ${PageText.of(String.valueOf(error.getMessage()))}<p class="soft">${error.next()}</p></div>@if(link != null)<a class="btn" href="${link.page()}">${link.label()}</a>@endif</div>
@endif
