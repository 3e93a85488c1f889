@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@param ConsoleRequest visit
@param String words
@param String label
@param String name = ""
@param String look = "btn"
<%-- Leads to the form of a command and back here, for those who may run it. --%>
@if(CommandRunner.canRun(visit, words))<a class="${look}" href="${PageLinks.to("/do/" + words.replace(' ', '/'), "0", name, "back", visit.httpRequest().getPath())}">${label}@if(!name.isEmpty())<span class="sr"> ${name}</span>@endif</a>@endif
