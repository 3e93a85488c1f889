@import io.holdfast.web.page.PageText
@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.web.model.RestoreJobPageModel
@param ConsoleRequest visit
@param RestoreJobPageModel model
!{var chosen = model.plan().selection();}
<p class="sentence"><b>${chosen.description()}</b> of ${chosen.piece().clientName()}, from the backup of <b>${PageFormat.date(chosen.piece().backupTime())}</b>, to <b>${model.plan().target()}</b> on ${model.plan().client()}.</p>
@template.backups.warning(chosen.piece())
@template.kit.error(model.error())
@if(!model.job().message().isEmpty() && (model.job().state() != JobView.State.COMPLETE || model.dryRunCounts().isEmpty()))
  !{String tone = model.job().state().succeeded() ? "warn" : "bad";}
  <div class="notice ${tone}">@template.kit.tone(tone)<div>${PageText.of(model.job().message())}</div></div>
@endif
