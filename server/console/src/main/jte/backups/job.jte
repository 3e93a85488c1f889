@import io.holdfast.web.page.PageText
@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.backups.*
@import io.holdfast.web.model.JobLabels
@import io.holdfast.standard.JobKind
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param JobPage model
!{var job = model.job(); var id = job.id().toString(); var counts = job.progress(); var detail = model.detail().value(); boolean runs = JobLabels.isRunning(job);}
@template.kit.page(visit = visit, title = JobLabels.title(job), content = @`
<div class="head">
  <div id="head" data-live="${runs ? 1 : 8}"><a class="crumb" href="/jobs">Jobs /</a><h1>${JobLabels.title(job)}</h1>
    <p>The ${JobLabels.kind(job)} for <a href="${PageLinks.clientPage(job.clientName())}">${job.clientName()}</a> began @template.kit.time(visit, job.started()).
      @if(runs)${JobLabels.note(job)}. You may close this page.@endif
      @if(model.course().failures() > 1)${model.course().failures()} failures in a row.@endif</p></div>
  <div class="row" id="actions" data-live>
    <div class="p2">@template.kit.cli(PageLinks.command("jobs", id))</div>
    @if(model.canBeCancelled())<a class="btn danger" href="/jobs/${id}?cancel=ask">@template.kit.i("stop")Cancel …</a>@endif
    @if(model.canBeRestored() && detail != null && model.hasPermission().test(Permission.RESTORE))
      <a class="btn" href="${PageLinks.to("/restore", "client", job.clientName(), "piece", detail.piece())}">@template.kit.i("restore")Restore from it</a>
    @endif
    @if(!runs && job.jobKind() == JobKind.RESTORE)@template.actions.undo(visit, job.id())@endif
    @if(detail != null && detail.continuedBy() != null)
      <a class="btn primary" href="/jobs/${detail.continuedBy().toString()}">See the job that resumes it</a>
    @elseif(!runs && model.isBackup() && job.jobKind() != JobKind.UNDO_COPY && model.hasPermission().test(Permission.BACK_UP))
      <form method="post" action="${PageLinks.clientPage(job.clientName())}/backup">@template.kit.csrf(visit)<button class="btn primary" name="level" value="${job.level()}">@template.kit.i("play")Back up again</button></form>
    @endif
  </div>
</div>
<div id="notices" data-live role="status">
  @if(model.canBeCancelled() && !visit.field("cancel").isEmpty())
    <div class="notice warn gap2">@template.kit.i("warn")<form class="stack" method="post" action="/jobs/${id}/cancel">@template.kit.csrf(visit)
      <p><b>Cancel this ${JobLabels.kind(job)}?</b> ${model.isBackup() ? "Nothing can be restored from it then. All earlier backups stay." : "What it has written stays where it is, and is not complete."}</p>
      <div class="row"><button class="btn danger primary">Cancel the ${job.kind()}</button><a class="btn" href="/jobs/${id}">Let it run</a>@template.kit.cli(PageLinks.command("jobs", id, "--cancel"))</div></form></div>
  @endif
  @if(!model.message().isEmpty())
    !{var tone = job.outcome().equals("failed") ? "bad" : job.warnings() > 0 ? "warn" : ""; var hint = model.failureHint().orElse(null);}
    <div class="notice gap2 ${tone}">@template.kit.tone(tone)<div><b>${PageText.of(model.message())}</b>@if(hint != null)<p>${hint.advice()}</p>@template.kit.cli(hint.command())@endif</div></div>
  @endif
</div>
<div id="figures" data-live>
  @if(job.part() != null)<div class="gap2">@template.backups.progress(job, "tall")</div>@endif
  @if(counts != null && !job.kind().equals("dry run") && (runs || counts.files() > 0))
    <div class="figures block">
      <div><span class="label">Files</span><b>${PageFormat.count(counts.files())}@if(counts.filesUnchanged() > 0) <small>${PageFormat.count(counts.filesUnchanged())} unchanged</small>@endif</b></div>
      <div><span class="label">${model.isBackup() ? "Read" : "Written"}</span><b>${Sizes.of(counts.bytesRead())}@if(counts.sourceBytes() > counts.bytesRead()) <small>of ${Sizes.of(counts.sourceBytes())}</small>@endif</b></div>
      @if(model.isBackup())
        <div><span class="label">New</span><b>${Sizes.of(counts.bytesNew())}</b></div>
        <div><span class="label">Stored</span><b>${Sizes.of(counts.bytesStored())}</b></div>
      @endif
    </div>
  @endif
</div>
<div class="cols wide" id="course" data-live>
  @if(model.chartTimes().size() > 1)
    <section class="block" aria-labelledby="speed"><header><h2 id="speed">Speed</h2><span class="soft">${model.speedSummary()}</span></header>
      @template.kit.chart(model.speedSummary(), model.chartTimes(), model.speeds(), false)</section>
  @endif
  <section class="block" aria-labelledby="log">
    <header><h2 id="log">Log</h2>
      @if(detail != null && !detail.log().isEmpty())<a href="/jobs/${id}/log" download>Download ${PageFormat.count(detail.log().size(), "line")}</a>@endif</header>
    @if(detail == null)
      @template.kit.error(model.detail().error())
    @elseif(detail.log().isEmpty())
      <p class="soft">${model.emptyLogMessage()}</p>
    @else
      @if(JobPage.logTail(detail).size() < detail.log().size())<p class="note">Its last ${JobPage.logTail(detail).size()} lines:</p>@endif
      <div class="log" tabindex="0" role="log" aria-label="Log">@for(var line : JobPage.logTail(detail))<span class="${line.level().equals("ERROR") ? "bad" : line.level().equals("WARNING") ? "warn" : null}">${JobPage.truncatedLine(line)}</span>@endfor</div>
    @endif
  </section>
  <section class="block" aria-labelledby="steps"><header><h2 id="steps">Steps</h2></header>
    <ol class="steps">
      @for(var step : model.steps())
        @if(step.tone().equals("wait"))
          <li class="wait">@template.kit.i("clock")${step.text()}<span class="num">not yet</span></li>
        @else
          <li><span class="${step.tone().equals("live") ? "spin-ok" : step.tone()}">@template.kit.tone(step.tone())</span>${step.text()}<span class="num">${step.figure()}</span></li>
        @endif
      @endfor
    </ol>
  </section>
  @if(detail != null && !detail.identifiers().isEmpty())
    <section class="block" aria-labelledby="ids"><header><h2 id="ids">Identifiers</h2><a href="/replication">Replication table</a></header>
      <dl class="kv">
        @for(var pair : detail.identifiers())
          @for(var one : java.util.List.of(pair.input(), pair.output()))
            <dt>${one == pair.input() ? "Reads" : "Writes"}</dt><dd><code>${one.logical()}</code></dd>
            @if(one.physical() == null)<dt>now</dt><dd class="warn">${one.refusal()}</dd>@elseif(!one.rewrites().isEmpty())<dt>now at</dt><dd><code>${one.physical()}</code></dd>@endif
          @endfor
        @endfor
      </dl>
    </section>
  @endif
</div>
`)
