@param io.holdfast.node.console.ConsoleRequest visit
@param String word
@param String button
@param String command
!{var wrong = visit.field("wrong");}
@template.kit.csrf(visit)
<input type="hidden" name="epoch" value="${visit.sites().view().epoch()}">
<label for="word">Type ${word.equals(visit.sites().view().name()) ? "the name of the cluster" : "the word"}: <b>${word}</b></label>
<div class="row full">
  <input id="word" name="word" data-expect="${word}" required autocomplete="off" autocapitalize="off" spellcheck="false" aria-invalid="${wrong.equals("word") ? "true" : null}" aria-describedby="${wrong.isEmpty() ? null : "wrong"}" autofocus="${wrong.equals("word")}">
  <button class="btn primary">${button}</button>
</div>
@if(!wrong.isEmpty())
  <p class="error" id="wrong">${wrong.equals("word") ? "That was not " + word + "." : "The active site has changed since that form was shown."} Nothing was done.</p>
@endif
@template.kit.cli(command)
