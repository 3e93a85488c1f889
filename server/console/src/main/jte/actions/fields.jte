@import io.holdfast.node.cli.forms.*
@import io.holdfast.node.console.*
@import io.holdfast.node.console.actions.*
@param ConsoleRequest visit
@param CommandForm form
@param boolean unfolded = false
@param gg.jte.Content buttons
@template.kit.csrf(visit)
@if(!form.lookupError().isEmpty())<div class="notice warn">@template.kit.i("warn")<div><b>Names and current values cannot be shown.</b> ${form.lookupError()}</div></div>@endif
@if(form.spec().editsResource())<input type="hidden" name="0" value="${form.fields().getFirst().value()}">@endif
@for(var field : form.sectionFields(false))@if(field.input().key().equals(FormField.ROLES_KEY))@template.actions.roles(field)@else@template.actions.field(visit, field)@endif@endfor
@if(!form.sectionFields(true).isEmpty())
  <details class="fold" open="${unfolded}"><summary>More options</summary><div class="stack space">
    @for(var field : form.sectionFields(true))@if(field.input().key().equals(FormField.ROLES_KEY))@template.actions.roles(field)@else@template.actions.field(visit, field)@endif@endfor
  </div></details>
@endif
${buttons}
<div hx-get="${CommandRunner.formPath(form.spec())}?preview=1" hx-trigger="input from:#command delay:200ms" hx-include="#command" hx-params="${form.previewFieldKeys().isEmpty() ? "none" : form.previewFieldKeys()}">@template.kit.cli(form.commandLine())</div>
