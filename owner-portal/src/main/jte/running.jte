@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@import io.holdfast.web.model.JobLabels
@param PortalRequest stay
@param io.holdfast.node.api.OwnerApi.Owned system
@param JobSearchApi.Row job
<div class="stack">
  @template.backups.progress(job, "tall")
  <p class="soft">${JobLabels.note(job)}. You may close this page: it continues.</p>
  @if(system.canCancel(job.id()))<form method="post" action="/jobs/${job.id().toString()}/cancel">@template.kit.csrf(stay)<button class="btn">Cancel</button></form>@endif
</div>
