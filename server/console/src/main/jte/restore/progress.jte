@import io.holdfast.node.console.restore.RestoreDestinationPage
@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.web.model.RestoreJobPageModel
@param ConsoleRequest visit
@param RestoreJobPageModel model
@template.kit.page(visit = visit, title = "Restore", content = @`
  !{var job = model.job(); var done = job.progress();}
  <div class="head"><div><h1>${model.title()}</h1></div></div>
  <div class="stack narrow">
    @template.restore.plan(visit, model)
    @if(model.isRunning())
      <%-- When this part is gone, the page loads anew. --%>
      <div class="stack" id="running" data-live="1">
        @if(model.expectedBytes() > 0)<progress class="tall" max="${model.expectedBytes()}" value="${done.bytesRead()}" aria-label="Restored"></progress>@else<progress class="tall" aria-label="Restored"></progress>@endif
        <p class="soft">@if(done.phase().startsWith(JobView.Progress.WAITS))It ${done.phase()}. @endif${PageFormat.count(done.files(), "file")}, ${Sizes.of(done.bytesRead())}@if(model.expectedBytes() > 0) of ${Sizes.of(model.expectedBytes())}@endif in ${PageFormat.duration(done.seconds())}. You may close this page; the job continues. <a href="${visit.pathAndQuery()}">Refresh</a></p></div>
    @elseif(job.state().succeeded())
      <div class="notice good" role="status">@template.kit.i("check")<div>${Sizes.of(done.bytesRead())} written in ${PageFormat.duration(done.seconds())}.</div></div>
    @else
      <p>What was written so far stays there. <a href="${RestoreDestinationPage.link(model.plan())}">Try again</a></p>
    @endif
    @template.restore.log(visit, model)
    <div class="row"><a class="btn" href="/jobs/${job.id().toString()}">${model.isRunning() ? "See or cancel the job" : "See the job"}</a>@if(!model.isRunning())@template.actions.undo(visit, job.id())@endif<a class="btn quiet" href="/restore">Restore something else</a></div>
  </div>
`)
