@import io.holdfast.node.api.Sizes
@import io.holdfast.web.page.PageFormat
@import io.holdfast.portal.BackupReport
@param io.holdfast.portal.ledger.JobStats sum
<td class="num p2">${PageFormat.count(sum.rated().due())}</td><td class="num">${sum.rated().percent()}</td><td class="num p2">${Sizes.of(sum.storedBytes())}</td>
<td class="num p2">${BackupReport.mean(sum.backupMillis(), sum.timed())}</td><td class="num p2">${PageFormat.count(sum.restores())}</td><td class="num">${BackupReport.mean(sum.restoreMillis(), sum.restores())}</td>
