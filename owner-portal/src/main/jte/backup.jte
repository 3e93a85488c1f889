@import io.holdfast.node.api.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.portal.*
@import io.holdfast.web.model.JobLabels
@param PortalRequest stay
@param MyDataPageController.Backup model
!{var job = model.job(); var row = model.row(); boolean runs = JobLabels.isRunning(row);}
@template.page(stay = stay, title = "Backup of " + job.clientName(), at = "data", live = runs ? "1" : row.outcome().equals("one-site") ? "3" : "8", content = @`
  <div class="narrow center stack">
    <div><a class="crumb" href="/">My data /</a><h1>${JobLabels.title(row)}</h1><p class="soft">Started @template.when(stay, job.started()).</p></div>
    @if(runs)
      @template.running(stay, model.system(), row)
    @else
      @if(job.state().succeeded())<p class="sentence"><b>${PageFormat.count(job.progress().files(), "file")}</b>, ${Sizes.of(job.progress().sourceBytes())}, in ${PageFormat.duration(job.progress().seconds())}.</p>@endif
      @if(job.continuedBy() != null)<p><a href="/jobs/${job.continuedBy().toString()}">See the job that resumes it</a></p>@endif
      @template.hints(stay, job)
      <form class="row" method="post" action="/systems/${String.valueOf(job.client())}/backup">@template.kit.csrf(stay)
        @if(model.system().canBackUp() && (job.state() == JobView.State.FAILED || job.state() == JobView.State.COMPLETE_WITH_WARNINGS))<button class="btn primary">Fixed, run again</button>@endif
        <a class="btn" href="/">To my data</a>
      </form>
    @endif
  </div>
`)
