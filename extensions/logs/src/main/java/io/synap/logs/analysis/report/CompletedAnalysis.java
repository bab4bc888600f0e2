package io.synap.logs.analysis.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.Optional;

/**
 * A stored analysis with its result. Read methods block and check no permissions. Immutable.
 *
 * @param kind {@code file}, {@code room} or {@code range}
 * @param file the analysed file's id; empty for other kinds
 * @param room the analysed room; empty for other kinds
 * @param filters the record filters, excluding {@code file}; must not be modified
 */
public record CompletedAnalysis(
        String id,
        String project,
        String name,
        String kind,
        String file,
        String room,
        ObjectNode filters,
        long createdMs,
        long endedMs,
        AnalysisReport report) {
    /**
     * @param id an analysis id or {@code latest}
     * @throws SynapException PROJECT_NOT_FOUND, ANALYSIS_NOT_FOUND; INVALID_ARGUMENT if the analysis is not
     *     completed
     */
    public static CompletedAnalysis read(LogProjectStore store, String project, String id) {
        if (id.equals("latest")) {
            return latest(store, project)
                    .orElseThrow(() -> new SynapException(
                            ErrorCode.ANALYSIS_NOT_FOUND, "the project has no completed analysis; start one"));
        }
        LogAnalysisStore analysisStore = LogAnalysisStore.of(store, project);
        return of(analysisStore, analysisStore.get(AnalysisId.parse(id, project)));
    }

    /**
     * Returns the most recently completed analysis.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    public static Optional<CompletedAnalysis> latest(LogProjectStore store, String project) {
        LogAnalysisStore analysisStore = LogAnalysisStore.of(store, project);
        return analysisStore.scanCompleted().findFirst().map(metadata -> of(analysisStore, metadata));
    }

    /** Loads the comparison data, which has up to 2,000 of the most frequent patterns. */
    public AnalysisComparisonInput comparisonInput(LogProjectStore store) {
        LogAnalysisStore analysisStore = LogAnalysisStore.of(store, project);
        return analysisStore.readComparisonInput(
                analysisStore.get(AnalysisId.parse(id)).outcome());
    }

    private static CompletedAnalysis of(LogAnalysisStore analysisStore, AnalysisMetadata analysis) {
        LogAnalysisScope scope = analysis.scope();
        return new CompletedAnalysis(
                analysis.id(),
                analysis.project(),
                analysis.name(),
                scope.kind(),
                scope.file(),
                scope.room(),
                scope.filters(),
                analysis.createdMs(),
                analysis.state().endedMs(),
                analysisStore.readReport(analysis.outcome(), AnalysisReport.class));
    }
}
