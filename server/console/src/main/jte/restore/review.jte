@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.restore.RestoreDestinationPage
@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.web.model.RestoreJobPageModel
@param ConsoleRequest visit
@param RestoreJobPageModel model
@template.kit.page(visit = visit, title = "Restore", content = @`
  !{var chosen = model.plan().selection(); var job = model.job(); var counted = model.dryRunCounts().orElse(null);}
  @template.restore.head(visit, model.title(), java.util.List.of("/restore", chosen.browseLink(), RestoreDestinationPage.link(model.plan())))
  <form method="post" action="/restore/jobs/${job.id().toString()}" class="stack narrow">@template.kit.csrf(visit)
    <input type="hidden" name="next" value="${model.next().toString()}">
    @template.restore.plan(visit, model)
    @if(model.isRunning())
      <%-- When this part is gone, the page loads anew. --%>
      <div class="stack" id="checking" data-live="1"><progress class="tall" aria-label="Checked"></progress>
        <p class="soft">${job.progress().phase().startsWith(JobView.Progress.WAITS) ? "It " + job.progress().phase() : PageFormat.count(job.progress().files(), "file") + " checked"}. Nothing is written. <a href="${visit.pathAndQuery()}">Refresh</a></p></div>
    @else
      @if(counted != null)
        <ul class="steps">
          <li><span class="good">@template.kit.i("check")</span>Its agent has opened the backup<span class="num">checked @template.kit.time(visit, job.ended())</span></li>
          <li>@template.kit.i("info")${PageFormat.count(counted.files(), "file")} to write<span class="num">${Sizes.of(counted.bytes())}</span></li>
          @if(counted.free() >= counted.bytes())<li><span class="good">@template.kit.i("check")</span>There is enough free space<span class="num">${Sizes.of(counted.free())} free</span></li>
          @else<li><span class="warn">@template.kit.i("warn")</span>There may not be enough free space<span class="num">${counted.free() < 0 ? "unknown" : Sizes.of(counted.free()) + " free"}</span></li>@endif
          @if(counted.kept() > 0)<li>@template.kit.i("info")${PageFormat.count(counted.kept(), "file")} left untouched</li>@endif
          @if(counted.removed() > 0)<li><span class="warn">@template.kit.i("warn")</span>${PageFormat.count(counted.removed())} files and folders would be removed<span class="num">can be undone for 7 days</span></li>@endif
          @if(counted.replaced() > 0)<li><span class="warn">@template.kit.i("warn")</span>${PageFormat.count(counted.replaced(), "file")} would be overwritten<span class="num">can be undone for 7 days</span></li>
          @else<li><span class="good">@template.kit.i("check")</span>Nothing is overwritten</li>@endif
          @if(!counted.caution().isEmpty() && job.state() == JobView.State.COMPLETE)<li><span class="warn">@template.kit.i("warn")</span><span>Its agent says: ${PageText.of(counted.caution())}</span></li>@endif
        </ul>
      @endif
      @template.restore.log(visit, model)
      <%-- What can be restored is offered also where some paths cannot. --%>
      !{boolean possible = job.state().succeeded() || counted != null && counted.files() > 0;}
      @if(possible && model.needsPassphrase())@template.restore.passphrase()@endif
      @if(possible && model.overwritesFiles())
        <div class="confirm"><label for="confirm">Type the cluster's name, <b>${visit.nodeInfo().cluster()}</b>, to overwrite</label>
          <input id="confirm" name="confirm" data-expect="${visit.nodeInfo().cluster()}" required autocomplete="off" autocapitalize="off" spellcheck="false"></div>
      @endif
      <div class="row">
        @if(possible)<button class="btn ${model.overwritesFiles() ? "danger" : "primary"}" autofocus="${!model.overwritesFiles() && job.state().succeeded()}">@template.kit.i("restore")${model.buttonLabel()}</button>@endif
        <a class="btn quiet" href="${RestoreDestinationPage.link(model.plan())}">Back</a></div>
    @endif
    @template.kit.cli(model.plan().command())
  </form>
`)
