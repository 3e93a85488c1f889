@param String command
@param String name
@param String label
<a class="btn quiet" href="${io.holdfast.web.page.PageLinks.to("/do/" + command, "0", name, "back", "/access")}">${label}<span class="sr"> ${name}</span>…</a>
