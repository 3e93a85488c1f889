@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param ConversationPageController.Conversation model
!{var system = model.system(); var at = "/systems/" + system.id(); var standing = stay.certification(system);}
@template.page(stay = stay, title = "Messages about " + system.name(), at = "data", live = "8", content = @`
  <div class="narrow center stack">
    <div><a class="crumb" href="/">My data /</a><h1>${model.title()}</h1>
      <p><a href="${at}">${system.name()}</a> @template.seal(standing) @if(standing.badgeTone().equals("bad"))<span class="soft">until you are satisfied with a new test.</span>@endif</p></div>
    @if(!model.messages().isEmpty())
      <ol class="timeline" aria-label="Messages">
        @for(var line : model.messages())
          <li class="${line.ofOwner() ? "" : "good"}"><b>${line.by()}${line.ofOwner() ? "" : ", backup team"}</b><div class="said">${line.text()}</div>@template.when(stay, line.at())</li>
        @endfor
      </ol>
    @endif
    <form class="stack" method="post" action="${at}/messages">@template.kit.csrf(stay)
      <div class="field"><label for="text">Your message</label><textarea id="text" name="text" maxlength="${OwnerApi.Writing.MOST_CHARS}" required></textarea></div>
      <div class="row"><button class="btn primary">Send</button>@if(standing.badgeTone().equals("bad") && system.canTest())<a class="btn" href="${at}/test">@template.kit.i("seal")Test again</a>@endif</div>
    </form>
  </div>
`)
