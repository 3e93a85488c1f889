@import io.holdfast.web.page.PageText
@import io.holdfast.web.model.RestorePointChoices
@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.backups.*
@import io.holdfast.web.model.JobLabels
@import io.holdfast.web.model.DailyStatusChart
@import io.holdfast.standard.Permission
@import io.holdfast.standard.ClientResource
@param ConsoleRequest visit
@param ClientPage model
!{var client = model.client(); var name = client.name(); var here = PageLinks.clientPage(name); var setUp = ClientResource.of(model.resource()); var plan = model.plan();}
!{var list = model.backups().value(); var points = list == null ? null : list.pieces(); var days = model.history().days(); boolean restores = visit.rights().may(Permission.RESTORE, model.resource());}
!{var sentence = Recoverability.of(client, visit.now().atZone(java.time.ZoneId.systemDefault())).parts();}
@template.kit.page(visit = visit, title = name, content = @`
<div class="head" id="head" data-live>
  <div><a class="crumb" href="/clients">Clients /</a><h1>${name}@if(client.retired()) <span class="tag">retired</span>@elseif(client.critical()) <span class="tag">critical</span>@endif</h1></div>
  <div class="row">
    @if(!client.retired() && visit.rights().may(Permission.BACK_UP, model.resource()))
      <div class="p2">@template.kit.cli(PageLinks.command("backup", name))</div>
      <form class="row" method="post" action="${here}/backup">@template.kit.csrf(visit)
        <button class="btn" name="level" value="incremental">@template.kit.i("play")Back up now</button><button class="btn quiet" name="level" value="full">Full backup</button></form>
    @endif
    @if(restores && client.points() != 0)<a class="btn primary" href="${PageLinks.to("/restore", "client", name)}">@template.kit.i("restore")Restore</a>@endif
  </div>
</div>
<div id="standing" data-live>
  <p class="sentence gap2">@for(int i = 0; i < sentence.size(); i++)@if(i % 2 == 1)<b>${sentence.get(i)}</b>@else${sentence.get(i)}@endif@endfor</p>
  !{var alert = model.ransomwareAlert(visit.status()).orElse(null); var decisions = model.openDecisions(visit.status());}
    @if(alert != null)@template.backups.marked(visit, model.resource(), alert)@endif
  @if(client.trouble() != null && (alert == null || !alert.what().equals(client.trouble())) && decisions.stream().noneMatch(need -> need.what().equals(client.trouble())))
    <div class="notice bad gap2">@template.kit.i("cross")<div>${ActionItem.toPageText(client.trouble())}.</div>@if(!model.jobs().isEmpty())<a class="btn" href="/jobs/${model.jobs().getFirst().id().toString()}">See its newest job</a>@endif</div>
  @endif
  @for(var need : decisions)
      <div class="notice warn gap2">@template.kit.i("warn")<div>${ActionItem.toPageText(need.what())}.
        <div class="row space">@if(restores)@for(String link : ActionItem.restoreLinks(need))<a class="btn primary" href="${link}">Restore what came back</a>@endfor@endif@template.kit.remedy(visit, need)@template.kit.cli(need.next())</div></div></div>
    @endfor
  @template.backups.unknown(model.history())
  @if(!days.isEmpty())
    <section class="block" aria-labelledby="days">
      <header><h2 id="days">Last ${model.requestedDays()} days</h2><span class="soft">${model.outcomeSummary()}</span>
        <a href="${model.filters().linkWith("days", model.requestedDays() == DailyStatusChart.DAYS ? "365" : "")}">${model.requestedDays() == DailyStatusChart.DAYS ? "A year" : "28 days"}</a></header>
      @template.backups.strip(client.strip(), "strip big")
      <div class="row apart note days"><span>${days.getFirst().date()}</span><span>the best backup of each day, UTC</span><span>today</span></div>
    </section>
  @endif
</div>
<div class="cols wide" id="more" data-live>
  <section class="block" aria-labelledby="points">
    <header><h2 id="points">Backups</h2>
      @if(points != null && points.size() > model.maxBackupsShown())<a href="${model.filters().linkWith("until", points.getLast().backupTime().micros())}">Older backups</a>@endif</header>
    @if(list != null)@template.kit.silent(list.silent())@endif
    @if(points == null)
      @template.kit.error(model.backups().error())
    @elseif(points.isEmpty())
      <p class="soft">@if(list.silent().isEmpty())None yet. Backups start once the agent answers.@else No backups can be listed until then.@endif</p>
    @else
      <table>
        <thead><tr><th>Backed up</th><th class="p3">Kind</th><th class="num p2">Size</th><th>Where</th><th class="p2">Kept until</th><th><span class="sr">Actions</span></th></tr></thead>
        <tbody>
        @for(var point : points.subList(0, Math.min(points.size(), model.maxBackupsShown())))
          <tr><td>@template.kit.time(visit, point.backupTime())@if(!point.lacks().isEmpty())<small class="bad">lacks ${JobLabels.abbreviate(String.join(", ", point.lacks()))}</small>@elseif(io.holdfast.standard.Continuous.isType(point.type()))<small class="soft">${model.walRange(point)}</small>@elseif(point.optional().containsKey("partial"))<small class="soft">some sources only</small>@endif
              <small class="${point.facts().label().isWarning() ? "bad" : "soft"}">${point.facts().labelWords()}<span class="soft path"> · ${point.facts().machineName()}</span></small>
              <small class="soft">${model.changeSummary(point)}</small></td>
            <td class="p3">${point.type().replace("files/", "")}</td><td class="num p2">${Sizes.of(point.sizeBytes())}</td>
            <td>@template.kit.badge(point.facts().isGone() ? "bad" : model.isAtBothSites(point) ? "good" : "warn", model.locationLabel(point))
              @if(!model.vaultsLabel(point).isEmpty())<small>${model.vaultsLabel(point)}</small>@endif</td>
            <td class="p2">${model.expiryLabel(point)}</td>
            <td class="num">@if(restores && !point.facts().isGone())<a href="${PageLinks.to("/restore", "client", name, "piece", point.piece())}">Restore<span class="sr"> ${PageFormat.timestamp(point.backupTime())}</span></a>@endif
              @if(visit.rights().may(Permission.HOLD, model.resource()))<small><a href="${PageLinks.to("/do/mark", "0", point.piece(), "back", here)}">Mark<span class="sr"> ${PageFormat.timestamp(point.backupTime())}</span></a></small>@endif</td></tr>
        @endfor
        </tbody>
      </table>
      @template.kit.error(model.holds().error())
    @endif
  </section>
  <section class="block" aria-labelledby="facts">
    <header><h2 id="facts">Set up</h2>@if(visit.rights().may(Permission.CLIENTS, model.resource()))<a href="${PageLinks.to("/do/client/set", "0", name, "back", here)}">Edit</a>@endif</header>
    <dl class="kv">
      <dt>Data</dt><dd>${setUp.sourcesText()}@if(client.sizeBytes() > 0), ${Sizes.of(client.sizeBytes())}@endif</dd>
      <dt>Agent</dt><dd>@if(setUp.roaming())${plan.connected() == null ? "roaming" : plan.roamingWords()}; reported after ${io.holdfast.standard.TimeSpan.of(setUp.awayLimit())} without a backup@else${setUp.address().toString()}@endif</dd>
      <dt>At DR</dt><dd>${setUp.drAddress().map(Object::toString).orElse(setUp.roaming() ? "it dials DR, too" : "no stand-in: DR backs up the client itself if it answers and its group allows that")}@if(io.holdfast.node.console.setup.StandInPage.isAvailable(visit)) <a class="noprint" href="${here}/stand-in">${setUp.drAddress().isEmpty() ? "Add a stand-in" : "Change the stand-in"}</a>@endif</dd>
      <dt>Policy</dt><dd><a href="/policies">${client.policy()}</a>, of group ${client.group()}</dd>
      <dt>Next</dt><dd>@if(plan.nextBackup() == null)none; ${PageText.of(String.valueOf(plan.idle()))}@else @template.kit.time(visit, plan.nextBackup())@endif</dd>
      @if(plan.rpo() != null)<dt>RPO</dt><dd>${plan.rpo().target()}; would lose ${PageFormat.duration(plan.rpo().seconds())} now</dd>@endif
      @for(var wal : plan.continuous())<dt>Continuous</dt><dd class="${wal.problem() == null ? "" : "bad"}">${wal.source()}: ${wal.words()}</dd>@endfor
      @if(plan.rto() != null)<dt>Restore within</dt><dd>${plan.rto().target()}</dd>@endif
      @if(plan.quota() != null)<dt>Quota</dt><dd>${plan.quota().words()} used, since @template.kit.time(visit, plan.quota().since())</dd>@endif
      <dt>Catalog</dt><dd>${setUp.catalog().orElse("the default one")}</dd>
      <dt>Owner</dt><dd>${setUp.owner()}</dd>
    </dl>
    <div class="row space">
      @if(visit.rights().may(Permission.HOLD, model.resource()))<a class="btn" href="${PageLinks.to("/do/hold/add", "client", name, "back", here)}">Put on hold …</a>@endif
      @if(visit.rights().may(Permission.CLIENTS, model.resource()))<a class="btn" href="${PageLinks.to("/do/client/retire", "0", name, "undo", client.retired() ? "true" : "", "back", here)}">${client.retired() ? "Reactivate" : "Retire"} …</a>@endif
    </div>
  </section>
  @if(client.total().storedBytes() > 0)
    !{var stored = Sizes.of(client.total().storedBytes()) + " in " + model.requestedDays() + " days";}
    <section class="block" aria-labelledby="growth"><header><h2 id="growth">New data</h2><span class="soft">${model.chartUnit()} a day; ${stored}</span></header>
      @template.kit.chart(stored, model.chartTimes(), model.storedPerDay(), true)</section>
  @endif
  <section class="block" aria-labelledby="happened">
    <header><h2 id="happened">What happened</h2><a href="${PageLinks.to("/jobs", "client", name, "days", 30)}">Its jobs</a></header>
    <ol class="timeline">
      @for(var job : model.jobs())
        <li class="${JobLabels.badgeClass(job)}"><a href="/jobs/${job.id().toString()}">${JobLabels.title(job)}</a>@template.kit.time(visit, job.started())</li>
      @endfor
    </ol>
    @if(model.jobs().isEmpty())<p class="soft">No recent job.</p>@endif
    @if(visit.rights().may(Permission.AUDIT))<p class="space"><a href="${PageLinks.to("/audit", "text", name)}">Who changed or restored it</a></p>@endif
  </section>
</div>
`)
