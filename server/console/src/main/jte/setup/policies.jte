@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.setup.*
@param ConsoleRequest visit
@param PolicyPage model
!{var policies = PaginationWindow.of(visit, "policies", model.summaries().policies());}
!{var groups = PaginationWindow.of(visit, "groups", model.summaries().groups());}
!{var schedules = PaginationWindow.of(visit, "schedules", model.summaries().schedules());}
@template.kit.page(visit = visit, title = "Policies", content = @`
<div id="policies" data-live>
  <div class="head"><div><h1>${model.summaries().title()}</h1><p>When something is backed up, when the backup counts as green, and how long it is kept.</p></div>
    <div class="row">@template.kit.cli("holdfast policy list")@if(CommandRunner.canRun(visit, "policy add"))<a class="btn" href="/policies/new">New policy</a>@endif</div></div>
  @if(policies.total() > 0)
    <table><thead><tr><th>Policy</th><th>Backs up</th><th class="p2">Green when it is</th><th class="p3">Keeps</th><th class="num p2">Clients</th><th>Is it met?</th></tr></thead><tbody>
      @for(var policy : policies.rows())
        <tr><td><a href="${PageLinks.to("/policies", "policy", policy.name(), "policies", visit.field("policies"))}#edit">${policy.name()}</a></td><td>${policy.frequency()}</td><td class="p2">${policy.greenAt()}</td><td class="p3">${policy.retention()}</td><td class="num p2">${PageFormat.count(policy.clients())}</td>
          <td><span class="${policy.compliance().tone()}">@template.kit.tone(policy.compliance().tone()) ${policy.compliance().label()}</span><small class="p2">${policy.compliance().reason()}</small></td></tr>
      @endfor
    </tbody></table>
    @template.setup.more(policies)
  @endif
</div>
@if(model.draft() != null)@template.setup.draft(visit, model.draft(), model.retention(), model.error())@endif
<section class="block" id="groups" data-live aria-labelledby="groups-title"><header><h2 id="groups-title">Groups</h2><span class="soft">a client has its policy and schedule from its group</span><span>@template.actions.link(visit = visit, words = "group add", label = "New group")</span></header>
  @if(groups.total() == 0)<p class="soft">There is no group to show. A client needs one.</p>@else
    <table><thead><tr><th>Group</th><th>Policy</th><th class="p2">Schedule</th><th class="p3">Device</th><th class="num p2">Clients</th><th><span class="sr">Actions</span></th></tr></thead><tbody>
      @for(var group : groups.rows())
        <tr><td class="label">${group.resource().name()}</td><td>${group.resource().policy()}</td><td class="p2">${group.resource().schedule()}</td><td class="p3">${group.resource().device()}</td><td class="num p2">${PageFormat.count(group.clients())}</td>
          <td class="num">@if(group.clients() == 0)@template.actions.link(visit, "group remove", "Remove", group.resource().name(), "btn quiet p2")@endif@template.actions.link(visit, "group set", "Change", group.resource().name(), "btn quiet")</td></tr>
      @endfor
    </tbody></table>
    @template.setup.more(groups)
  @endif
</section>
<section class="block" id="schedules" data-live aria-labelledby="schedules-title"><header><h2 id="schedules-title">Schedules</h2><span>@template.actions.link(visit = visit, words = "schedule add", label = "New schedule")</span></header>
  @if(schedules.total() == 0)<p class="soft">There is no schedule to show. A group needs one.</p>@else
    <table><thead><tr><th>Schedule</th><th>Starts</th><th class="p2">Level</th><th class="num p2">Groups</th><th><span class="sr">Actions</span></th></tr></thead><tbody>
      @for(var schedule : schedules.rows())
        <tr><td class="label">${schedule.name()}</td><td>${schedule.when()}</td><td class="p2">${schedule.level()}</td><td class="num p2">${PageFormat.count(schedule.groups())}</td>
          <td class="num">@if(schedule.groups() == 0)@template.actions.link(visit, "schedule remove", "Remove", schedule.name(), "btn quiet p2")@endif@template.actions.link(visit, "schedule set", "Change", schedule.name(), "btn quiet")</td></tr>
      @endfor
    </tbody></table>
    @template.setup.more(schedules)
  @endif
</section>
`)
