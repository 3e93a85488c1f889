@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.backups.*
@import io.holdfast.web.model.JobLabels
@param ConsoleRequest visit
@param JobsPage model
!{var query = model.filters(); var found = model.results(); var client = query.text("client");}
@template.kit.page(visit = visit, title = "Jobs", content = @`
<div class="head" id="head" data-live>
  <div><h1>${model.title()}</h1>
    <p>${PageFormat.count(model.totalJobs(), "job")}, ${PageFormat.count(found.count("running"))} running.
      @if(found.keptSince() != null)Jobs from before ${PageFormat.date(found.keptSince())} are kept only as totals: see <a href="/clients">Clients</a>.@endif</p></div>
  <div class="row">@template.kit.cli(client.isEmpty() ? PageLinks.command("jobs") : PageLinks.command("jobs", "--client", client))</div>
</div>
<form class="filters" role="search" action="/jobs">
  <div class="search">@template.kit.i("search")<input type="search" name="q" value="${query.text("q")}" placeholder="Client, job, message" aria-label="Client, job or message"></div>
  <input type="hidden" name="outcome" value="${query.text("outcome")}"><input type="hidden" name="client" value="${client}">
  <select class="auto" name="kind" aria-label="Kind"><option value="">Every kind</option>
    <option value="backup" selected="${query.text("kind").equals("backup")}">Backup</option><option value="restore" selected="${query.text("kind").equals("restore")}">Restore</option></select>
  <select class="auto" name="days" aria-label="Period"><option value="1">Last 24 hours</option>
    <option value="7" selected="${model.requestedDays() == 7}">Last 7 days</option><option value="30" selected="${model.requestedDays() == 30}">Last 30 days</option></select>
  <button class="btn">Show</button>
  <span class="seg" role="group" aria-label="Outcome" id="outcomes" data-live>
    @template.backups.choice(query, "outcome", "", "All")
    @template.backups.choice(query, "outcome", "running", "Running " + PageFormat.count(found.count("running")))
    @template.backups.choice(query, "outcome", "one-site", "At one site " + PageFormat.count(found.count("one-site")))
    @template.backups.choice(query, "outcome", "failed", "Failed " + PageFormat.count(found.count("failed")))
  </span>
  @if(!client.isEmpty())<a class="btn quiet" href="${query.linkWith("client", "")}">Only ${client}: show all clients</a>@endif
</form>
<div id="list" data-live="${found.count("running") > 0 ? 3 : 8}">
  <figure class="p2 hours">
    <svg viewBox="0 0 478 40" preserveAspectRatio="none" role="group" aria-label="Jobs by hour">
      @for(int i = 0; i < found.hours().size(); i++)
        !{var hour = found.hours().get(i); int height = model.barHeight(hour);}
        @if(hour.jobs() == 0)
          <rect class="f-soft" x="${i * 20}" y="39" width="18" height="1"/>
        @else
          <a href="${query.linkWith("hour", hour.from().micros())}" aria-label="${PageFormat.date(hour.from())}: ${PageFormat.count(hour.jobs(), "job")}, ${hour.failed()} failed"><rect class="f-soft" x="${i * 20}" y="${40 - height}" width="18" height="${height}" rx="1"/>@if(hour.failed() > 0)<rect class="f-bad" x="${i * 20}" y="${36 - height}" width="18" height="4" rx="1"/>@endif</a>
        @endif
      @endfor
    </svg>
    <figcaption class="row apart note"><span>${PageFormat.date(found.hours().getFirst().from())}</span><span>jobs by hour; select an hour to see it</span><span>now</span></figcaption>
  </figure>
  @if(found.rows().isEmpty())
    <div class="empty">@template.kit.i("search")<h2>No job matches</h2><p>No matching job ${model.periodLabel()}. Show all 30 days, or start a backup on a client's page.</p>
      <div class="row"><a class="btn" href="/jobs?days=30">All jobs of 30 days</a><a class="btn quiet" href="/clients">Clients</a></div></div>
  @else
    <table>
      <thead><tr><th>Client</th><th>Outcome</th><th>Started</th><th class="num p2">Took</th><th class="num p3">Read</th><th class="num p2">New</th><th class="num p3">Stored</th></tr></thead>
      <tbody>
      @for(var job : found.rows())
        !{var counts = job.progress(); boolean stores = counts != null && job.kind().equals("backup");}
        <tr data-href="/jobs/${job.id().toString()}">
          <td><a href="/jobs/${job.id().toString()}">${job.clientName()}</a><small class="soft nowrap">${JobLabels.kind(job)}</small></td>
          <td>@if(job.part() != null)<div class="barcell">@template.backups.progress(job = job)</div>@else @template.kit.badge(JobLabels.badgeClass(job), JobLabels.badgeText(job))@endif<small class="soft p2">${JobLabels.note(job)}</small></td>
          <td>@template.kit.time(visit, job.started())</td>
          <td class="num p2">${counts == null ? "–" : PageFormat.duration(counts.seconds())}</td>
          <td class="num p3">${counts == null ? "–" : Sizes.of(counts.bytesRead())}</td>
          <td class="num p2">${stores ? Sizes.of(counts.bytesNew()) : "–"}</td>
          <td class="num p3">${stores ? Sizes.of(counts.bytesStored()) : "–"}</td>
        </tr>
      @endfor
      </tbody>
    </table>
    @template.backups.more(query, found.rows().size(), found.matching())
  @endif
</div>
`)
