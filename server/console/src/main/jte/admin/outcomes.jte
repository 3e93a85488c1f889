@import io.holdfast.node.api.*
@import io.holdfast.web.page.PageFormat
@param Outcomes of
<td class="num">${of.percent()}</td><td class="num p2">${PageFormat.count(of.good())}</td><td class="num p2 ${of.failed() > 0 ? "bad" : "soft"}">${PageFormat.count(of.failed())}</td><td class="num p2 ${of.missed() > 0 ? "bad" : "soft"}">${PageFormat.count(of.missed())}</td><td class="num p2">${Sizes.of(of.storedBytes())}</td>
