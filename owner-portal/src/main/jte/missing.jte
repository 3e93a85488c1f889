@param io.holdfast.portal.PortalRequest stay
@param io.holdfast.portal.OwnerRestoreController.Choice choice
@for(var catalog : choice.unreachableCatalogs())
  <p class="notice warn">@template.kit.i("warn")<span><b>Some backups may be missing here.</b> ${stay.plain(catalog.message())}</span></p>
@endfor
