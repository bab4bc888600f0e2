package io.synap.logs.analysis.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A stored analysis with its result. Read methods block. They check the permission on an analysed room, but not that on
 * the project. Immutable.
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
     * @param id an analysis id, or {@code latest} for the most recently completed one that is readable
     * @throws SynapException PROJECT_NOT_FOUND, ANALYSIS_NOT_FOUND, NO_PERMISSION; INVALID_ARGUMENT if the analysis is
     *     not completed
     */
    public static CompletedAnalysis read(
            LogProjectStore store, String project, String id, Predicate<String> mayReadRoom) {
        LogAnalysisStore analysisStore = LogAnalysisStore.of(store, project);
        return of(analysisStore, select(analysisStore, project, id, mayReadRoom));
    }

    /**
     * Returns the id of the analysis that {@link #read} selects, without loading its result. An empty id selects the
     * latest one, and stays empty if there is none.
     */
    public static String selectId(LogProjectStore store, String project, String id, Predicate<String> mayReadRoom) {
        LogAnalysisStore analysisStore = LogAnalysisStore.of(store, project);
        return id.isEmpty()
                ? latest(analysisStore, mayReadRoom).map(AnalysisMetadata::id).orElse("")
                : select(analysisStore, project, id, mayReadRoom).id();
    }

    private static AnalysisMetadata select(
            LogAnalysisStore analysisStore, String project, String id, Predicate<String> mayReadRoom) {
        return id.equals("latest")
                ? latest(analysisStore, mayReadRoom)
                        .orElseThrow(() -> new SynapException(
                                ErrorCode.ANALYSIS_NOT_FOUND, "the project has no completed analysis; start one"))
                : analysisStore.getReadable(AnalysisId.parse(id, project), mayReadRoom);
    }

    private static Optional<AnalysisMetadata> latest(LogAnalysisStore analysisStore, Predicate<String> mayReadRoom) {
        return analysisStore
                .scanCompleted()
                .filter(analysis -> analysis.scope().isReadable(mayReadRoom))
                .findFirst();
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
