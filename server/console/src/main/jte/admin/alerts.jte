@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.node.console.admin.*
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param AlertsPage model
!{var admin = visit.rights().may(Permission.ADMINISTER); var needs = ListSlice.of(model.problems(), visit.field("things"));}
@template.kit.page(visit = visit, title = "Alerts", content = @`
<div class="head">
  <div id="head" data-live><h1>${model.title()}</h1><p>As node ${visit.status().node()} sees it. Alerts are sent when a problem starts, as reminders while it lasts, and when it is resolved.</p></div>
  <div class="row">@template.kit.cli("holdfast status")
    @if(admin)<a class="btn primary" href="${AlertChannelPage.PATH}">@template.kit.i("plus")Add an alert…</a>@endif</div>
</div>
<section class="block" id="things" data-live><header><h2>Needs attention</h2></header>
  @if(needs.total() == 0 && model.notes().isEmpty())<p class="soft">Nothing. A failed or missed backup, a stopped node or a full disk would appear here.</p>@else
    <ul class="steps asks">
      @for(var need : needs.rows())
        !{var todo = ActionItem.of(need);}
        <li><span class="warn">@template.kit.i("warn")</span><div><p>${todo.text()}.</p>@template.kit.cli(need.next())</div>
          @if(!todo.page().equals("/alerts") && todo.isOpenTo(visit.rights()))<a class="btn" href="${todo.page()}">${todo.button()}</a>@endif</li>
      @endfor
        @template.kit.notes(visit, model.notes())
      </ul>
      @template.admin.more(visit, needs, "things")
  @endif
</section>
@if(model.channels().isPresent())
  !{var ways = ListSlice.of(model.channels().get(), visit.field("alerts"));}
  <section class="block" id="alerts" data-live><header><h2>Who is notified</h2>@template.kit.cli("holdfast alert list")</header>
    @if(ways.total() == 0)
      <div class="empty">@template.kit.i("mail")<h3>Nobody is notified</h3><p>Without an alert, a failed backup can go unnoticed. Alerts are sent by mail, Slack, Teams, a webhook or a program, and can carry a daily or weekly report.</p></div>
    @else
      <table>
        <thead><tr><th>Alert</th><th class="p2">Reports</th><th><span class="sr">Actions</span></th></tr></thead>
        <tbody>
        @for(var way : ways.rows())
          <tr><td class="anywhere grow"><b>${way.name()}</b> @if(!way.problem().isEmpty())@template.kit.badge("bad", "fails")@endif<small>${way.destination()}</small><small class="bad">${way.problem()}</small></td>
            <td class="p2">${way.scope()}</td>
            <td><div class="row">
              @if(visit.rights().may(Permission.MAINTAIN))<form class="end" method="post" action="/alerts/test">@template.kit.csrf(visit)<input type="hidden" name="alert" value="${way.name()}"><button class="btn">Send a test<span class="sr"> by ${way.name()}</span></button></form>@endif
              @if(admin)<a class="btn quiet" href="${PageLinks.to(AlertChannelPage.PATH, "alert", way.name())}">Change…</a><a class="btn quiet" href="${PageLinks.to("/do/alert/remove", "0", way.name(), "back", "/alerts")}">Remove…</a>@endif
            </div></td></tr>
        @endfor
        </tbody>
      </table>
      @template.admin.more(visit, ways, "alerts")
    @endif
  </section>
@endif
`)
