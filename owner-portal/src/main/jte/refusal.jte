@param io.holdfast.portal.RestoreFormValues values
@if(values.refusal() != null)<p class="notice bad" role="alert">@template.kit.i("cross")<span><b>${values.refusal().getMessage()}</b> ${values.refusal().next()}</span></p>@endif
