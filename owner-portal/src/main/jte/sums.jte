@import io.holdfast.node.api.Sizes
@import io.holdfast.web.page.PageFormat
@import io.holdfast.portal.BackupReport
@param io.holdfast.portal.ledger.JobStats sum
<td class="num p2">${PageFormat.count(sum.ratedOutcomes().due())}</td><td class="num">${sum.ratedOutcomes().percent()}</td><td class="num p2">${Sizes.of(sum.storedBytes())}</td>
<td class="num p2">${BackupReport.meanDuration(sum.backupMillis(), sum.timed())}</td><td class="num p2">${PageFormat.count(sum.restores())}</td><td class="num">${BackupReport.meanDuration(sum.restoreMillis(), sum.restores())}</td>
