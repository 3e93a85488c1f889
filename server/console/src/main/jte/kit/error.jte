@import io.holdfast.web.page.ErrorPages
@param io.holdfast.node.api.ApiException error
@if(error != null)
  <div class="notice bad" role="alert">@template.kit.i("cross")<div><b>${ErrorPages.title(error)}.</b> ${error.getMessage()}<p class="soft">${error.next()}</p></div></div>
@endif
