@import io.holdfast.web.page.PageText
@param io.holdfast.node.console.AnswerOrError<?> asked
@if(asked.error() != null)
  <div class="notice ${asked.error().isForbidden() ? "" : "warn"}">@template.kit.i("unknown")<div><b>${asked.error().isForbidden() ? "Not shown" : "Not known at the moment"}.</b> ${PageText.of(String.valueOf(asked.error().getMessage()))}</div></div>
@endif
