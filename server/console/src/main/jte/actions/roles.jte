@import io.holdfast.node.console.actions.*
@import io.holdfast.standard.Rights.Role
@param CommandForm.Field field
!{var key = field.input().key(); var roles = RolesField.of(java.util.List.of(field.value()));}
<fieldset class="field"><legend>Roles</legend>
  @for(var role : Role.values())
    <label class="choice"><input type="checkbox" name="${key}" value="${role.word()}" checked="${roles.isChecked(role)}"><b>${RolesField.label(role)}</b><small class="soft">${RolesField.description(role)}</small></label>
  @endfor
</fieldset>
<div class="field"><label class="label" for="f-scoped">Roles for some clients only</label>
  <input id="f-scoped" name="${key}" value="${roles.scopedRoles()}" placeholder="restore-operator:group=NAME" autocomplete="off" autocapitalize="off" spellcheck="false" aria-describedby="f-scoped-help">
  <div class="note" id="f-scoped-help">${field.input().help()}</div>
</div>
