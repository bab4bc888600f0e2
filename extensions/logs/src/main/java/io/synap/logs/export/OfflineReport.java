package io.synap.logs.export;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.logs.analysis.report.AnalysisReport;
import java.time.ZoneId;

/**
 * The result of an analysis of local files. Immutable.
 *
 * @param document the JSON report; must not be modified
 */
public record OfflineReport(AnalysisReport report, JsonNode document, ZoneId zone) {
    public String html() {
        return new AnalysisHtmlReport(document, report, zone.getId()).renderPage();
    }

    /** Returns a summary for a terminal of this width. Line feeds are its only control characters. */
    public String text(int columns) {
        return new AnalysisTextReport(this, columns).render();
    }
}
