package io.holdfast.node.console.admin;

import io.holdfast.node.api.AdminReport;
import io.holdfast.node.api.AdminReportCsv;
import io.holdfast.node.api.AdminReportReader;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.console.actions.CommandForm;
import io.holdfast.web.page.PageController;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;

/** Serves the administrator's report, as a page and as CSV. */
@PageController
class ReportPageController {
    private static final int DEFAULT_DAYS = 7;

    /** Without it, Excel does not read the file as UTF-8. */
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    @Get("/report")
    HttpResponse<?> showReport(ConsoleRequest request) {
        AdminReportReader.Scope scope = scope(request);
        List<String> groups = CommandForm.resources(request, "group").stream()
                .map(ResourceView::name)
                .toList();
        try {
            return request.render("admin/report", new ReportPage(scope, groups, readReport(request), null));
        } catch (ApiException e) {
            if (e.isForbidden()) {
                throw e;
            }
            return request.render("admin/report", new ReportPage(scope, groups, null, e));
        }
    }

    @Get("/report.csv")
    HttpResponse<?> downloadCsv(ConsoleRequest request) {
        String table = BYTE_ORDER_MARK + AdminReportCsv.of(readReport(request), AdminReportCsv.Table.CLIENTS);
        LocalDate today = LocalDate.ofInstant(request.now(), ZoneOffset.UTC);
        return HttpResponse.ok(table.getBytes(StandardCharsets.UTF_8))
                .contentType("text/csv; charset=utf-8")
                .header("Content-Disposition", "attachment; filename=backups-" + today + ".csv");
    }

    private static AdminReport readReport(ConsoleRequest request) {
        return AdminReportReader.read(request.api(), scope(request), request.now());
    }

    private static AdminReportReader.Scope scope(ConsoleRequest request) {
        String days = request.field("days");
        String group = request.field("group");
        return new AdminReportReader.Scope(
                days.matches("[0-9]{1,9}") ? Integer.parseInt(days) : DEFAULT_DAYS,
                group.isEmpty() ? null : group,
                null);
    }
}
