@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.setup.*
@param ConsoleRequest visit
@param ClientOnboardingProgress model
!{var backup = model.backup();}
@template.kit.page(visit = visit, title = "Set up " + model.name(), content = @`
<div id="stage" data-live="${model.isBackupRunning() ? "1" : "8"}">
  <div class="head" role="status"><div><a class="crumb" href="/start">First steps</a><h1>${model.title()}</h1><p>${String.join(", ", model.sources())}</p></div></div>
  @template.setup.wizard(model.isBackedUp() ? 3 : model.ready() ? 2 : 1)
</div>
<ol class="steps first">
  @for(var agent : model.agents())
    <li id="agent-${agent.site()}" data-live>
      !{var where = agent.host() + (agent.site().equals("dr") ? ", its stand-in at DR" : "");}
      @if(agent.joined())
        <span class="good">@template.kit.i("check")</span><div><b>The agent has joined on ${where}</b></div>
      @else
        <span class="now">@template.kit.i("right")</span><div><b>Start the agent on ${where}</b>
        @if(agent.joinCommand() != null)
          @template.setup.paste(agent.joinCommand())
        @else
          <small>Paste the join command there that was shown when the client was added. It is a secret, and cannot be shown again.</small>
          @if(CommandRunner.canRun(visit, "client enrol"))<a class="btn space" href="${PageLinks.to("/do/client/enrol", "0", model.name(), "site", agent.site(), "back", PageLinks.to("/start/client", "client", model.name()))}">New join command</a>@endif
        @endif</div>
      @endif
    </li>
  @endfor
  <li id="first-backup" data-live>
    @if(model.isBackedUp())
      <span class="good">@template.kit.i("check")</span><div><b>Backed up @template.kit.time(visit, backup.started())</b><small><a href="/jobs/${backup.id().toString()}">See the job</a></small>
        <div class="row space"><a class="btn primary" href="/start">Next steps</a><a class="btn" href="${PageLinks.clientPage(model.name())}">Open ${model.name()}</a>@if(CommandRunner.canRun(visit, "client add"))<a class="btn" href="/start/client">Add another</a>@endif</div></div>
    @elseif(!model.ready())
      <span class="soft">@template.kit.i("clock")</span><div><b class="soft">First backup</b><small>Once it has an agent at ${visit.status().activeSite()}, the active site.</small></div>
    @elseif(model.isBackupRunning())
      <span class="now">@template.kit.i("play")</span><div><b>The backup is running</b><small>@if(!backup.progress().phase().isEmpty())Now: ${backup.progress().phase()}. @endif<a href="/jobs/${backup.id().toString()}">See the job</a></small></div>
    @else
      <span class="now">@template.kit.i("right")</span><div><b>First backup</b>
        @if(backup != null)<p class="bad">${PageText.of(backup.message())} <a href="/jobs/${backup.id().toString()}">See the job</a></p>@endif
        @if(!model.jobsError().isEmpty())<p class="warn">Its jobs are not known. ${model.jobsError()}</p>@endif
        @if(CommandRunner.canRun(visit, "backup"))
          <form class="space" method="post" action="${PageLinks.to("/start/backup", "client", model.name())}">@template.kit.csrf(visit)<button class="btn primary">Back up now</button></form>
          @template.kit.cli(PageLinks.command("backup", model.name()))
        @endif</div>
    @endif
  </li>
</ol>
`)
