package io.holdfast.node.console.admin;

import io.holdfast.node.api.AdminReport;
import io.holdfast.node.api.AdminReportCsv;
import io.holdfast.node.api.AdminReportReader;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.console.actions.CommandForm;
import io.holdfast.standard.FormatException;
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
    private static final int DEFAULT_DAYS_OF_RECOVERIES = 365;

    /** Without it, Excel does not read the file as UTF-8. */
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    @Get("/report")
    HttpResponse<?> showReport(ConsoleRequest request) {
        return show(request, "admin/report", scope(request, DEFAULT_DAYS));
    }

    @Get("/report/recoveries")
    HttpResponse<?> showRecoveries(ConsoleRequest request) {
        return show(request, "admin/recoveries", scope(request, DEFAULT_DAYS_OF_RECOVERIES));
    }

    private static HttpResponse<?> show(ConsoleRequest request, String template, AdminReportReader.Scope scope) {
        List<String> groups = CommandForm.resources(request, "group").stream()
                .map(ResourceView::name)
                .toList();
        try {
            return request.render(template, new ReportPage(scope, groups, readReport(request, scope), null));
        } catch (ApiException e) {
            if (e.isForbidden()) {
                throw e;
            }
            return request.render(template, new ReportPage(scope, groups, null, e));
        }
    }

    @Get("/report.csv")
    HttpResponse<?> downloadCsv(ConsoleRequest request) {
        String name = request.field("table");
        AdminReportCsv.Table kind = switch (name) {
            case "" -> AdminReportCsv.Table.CLIENTS;
            case "recoveries" -> AdminReportCsv.Table.RECOVERIES;
            case "rpo" -> AdminReportCsv.Table.RPO;
            default -> throw new FormatException("table", name, "recoveries or rpo");
        };
        String table = BYTE_ORDER_MARK + AdminReportCsv.of(readReport(request, scope(request, DEFAULT_DAYS)), kind);
        LocalDate today = LocalDate.ofInstant(request.now(), ZoneOffset.UTC);
        return HttpResponse.ok(table.getBytes(StandardCharsets.UTF_8))
                .contentType("text/csv; charset=utf-8")
                .header(
                        "Content-Disposition",
                        "attachment; filename=%s-%s.csv".formatted(name.isEmpty() ? "backups" : name, today));
    }

    private static AdminReport readReport(ConsoleRequest request, AdminReportReader.Scope scope) {
        return AdminReportReader.read(request.api(), scope, request.now());
    }

    private static AdminReportReader.Scope scope(ConsoleRequest request, int defaultDays) {
        String days = request.field("days");
        String group = request.field("group");
        return new AdminReportReader.Scope(
                days.matches("[0-9]{1,9}") ? Integer.parseInt(days) : defaultDays,
                group.isEmpty() ? null : group,
                null);
    }
}
