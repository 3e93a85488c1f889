@param String error
@if(!error.isEmpty())<p class="notice bad" role="alert">@template.kit.i("cross")<span>${error}</span></p>@endif
