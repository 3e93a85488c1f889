@import io.holdfast.node.api.Sizes
@import io.holdfast.web.page.Words
@import io.holdfast.portal.Report
@param io.holdfast.portal.ledger.Sum sum
<td class="num p2">${Words.count(sum.rated().due())}</td><td class="num">${sum.rated().percent()}</td><td class="num p2">${Sizes.of(sum.storedBytes())}</td>
<td class="num p2">${Report.mean(sum.backupMillis(), sum.timed())}</td><td class="num p2">${Words.count(sum.restores())}</td><td class="num">${Report.mean(sum.restoreMillis(), sum.restores())}</td>
