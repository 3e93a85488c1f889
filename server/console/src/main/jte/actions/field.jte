@import io.holdfast.node.cli.forms.*
@import io.holdfast.node.console.*
@import io.holdfast.node.console.actions.*
@param ConsoleRequest visit
@param CommandForm.Field field
!{var input = field.input();}
!{var id = "f-" + input.key();}
!{var help = id + "-help";}
@if(!field.originalValue().isEmpty())<input type="hidden" name="${CommandForm.ORIGINAL_PREFIX + input.key()}" value="${field.originalValue()}">@endif
<div class="field">
  @if(input.isCheckbox())
    <label><input type="checkbox" name="${input.key()}" value="true" checked="${field.value().equals("true")}" aria-describedby="${help}"> ${input.label()}</label>
  @else
    <div class="row apart"><label class="label" for="${id}">${input.label()}</label>@if(input.required())<span class="note" aria-hidden="true">required</span>@endif</div>
    @if(input.form() == FormField.Form.SECRET && !input.isKeyFile())
      <input type="password" id="${id}" name="${input.key()}" required="${input.required()}" autocomplete="new-password" aria-describedby="${help}">
    @elseif(field.isDropdown())
      <select id="${id}" name="${input.key()}" required="${input.required()}" aria-describedby="${help}">
        <option value="">${input.required() ? "Choose…" : "(default)"}</option>
        @for(var option : field.options())<option value="${option}" selected="${option.equals(field.value())}">${option}</option>@endfor
      </select>
    @elseif(input.form() == FormField.Form.TEXT)
      <input id="${id}" name="${input.key()}" value="${field.value()}" required="${input.required()}" placeholder="${input.pattern()}" list="${field.options().isEmpty() ? null : id + "-list"}" autocomplete="off" autocapitalize="off" spellcheck="false" aria-describedby="${help}">
      @if(!field.options().isEmpty())<datalist id="${id}-list">@for(var option : field.options())<option value="${option}"></option>@endfor</datalist>@endif
    @else
      <textarea class="mono" id="${id}" name="${input.key()}" rows="${input.form() == FormField.Form.FILE ? 14 : 3}" required="${input.required()}" autocapitalize="off" spellcheck="false" aria-describedby="${help}">${field.value()}</textarea>
    @endif
  @endif
  <div class="note" id="${help}">${input.help()}
    @if(input.form() == FormField.Form.FILE || input.isKeyFile()) Paste its content here.@endif
    @if(input.isPassphrase())@template.kit.passphrase(visit)@endif
  </div>
</div>
@if(CommandForm.isTypedTwice(input))
  <div class="field">
    <label class="label" for="${id}-again">Repeat it</label>
    <input type="password" id="${id}-again" name="${CommandForm.REPEAT_PREFIX + input.key()}" required autocomplete="new-password" aria-describedby="${help}-again">
    <div class="note" id="${help}-again">At least ${io.holdfast.node.api.AccountView.SHORTEST_PASSWORD} characters. A forgotten passphrase cannot be recovered.</div>
  </div>
@endif
