package io.synap.logs.analysis.classify;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.analysis.classify.PatternClassification.Evidence;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PatternClassifierTest {
    private static final PatternClassifier BUILT_IN = new PatternClassifier(List.of(), List.of());

    private static PatternClassification classify(PatternClassifier classifier, String level, String message) {
        return classifier.classify(message, level, message);
    }

    private static PatternClassifier with(String rules) {
        return new PatternClassifier(ClassificationRuleParser.read(rules), List.of());
    }

    private static PatternClassifier corrected(
            String template, @Nullable LogErrorCategory category, @Nullable LogErrorSeverity severity) {
        return new PatternClassifier(
                List.of(), List.of(new ClassificationCorrection("p1", template, category, severity, 0)));
    }

    @Test
    void truncatingTheTextThatMatchedARuleDoesNotSplitAnEmoji() {
        PatternClassifier classifier = with("rules: [{id: ledger, category: external, any: ledger broken}]");
        assertThat(classify(classifier, "error", "ledger " + "😀".repeat(120) + " broken")
                        .evidence())
                .map(PatternClassification.Evidence::matched)
                .contains("ledger " + "😀".repeat(96));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
        CODE | error | TypeError: Cannot read properties of undefined (reading 'id')
        CODE | unknown | panic: runtime error: invalid memory address or nil pointer dereference
        CODE | error | ERROR: deadlock detected
        CODE | info | app[311]: segfault at 0 ip 00007f sp 00007ffd error 4 in libc.so.6
        INFRASTRUCTURE | error | java.lang.OutOfMemoryError: Java heap space
        INFRASTRUCTURE | error | connect ECONNREFUSED 10.0.0.7:5432
        INFRASTRUCTURE | fatal | could not write to file "pg_wal/xlogtemp": No space left on device
        INFRASTRUCTURE | warn | Readiness probe failed: context deadline exceeded
        CONFIGURATION | unknown | ModuleNotFoundError: No module named 'yaml'
        CONFIGURATION | error | x509: certificate signed by unknown authority
        CONFIGURATION | fatal | bind() to 0.0.0.0:80 failed (98: Address already in use)
        EXTERNAL | info | Failed password for root from 192.0.2.1 port 22 ssh2
        EXTERNAL | warn | 192.0.2.1 - - "GET /a HTTP/1.1" 404 153
        NONE | info | 192.0.2.1 - - "GET /error.html HTTP/1.1" 200 404
        INFRASTRUCTURE | error | 192.0.2.1 - - "GET /a HTTP/2.0" 502 404
        EXTERNAL | error | open() "/srv/.env" failed (2: No such file or directory), client: 192.0.2.4
        EXTERNAL | error | Stripe request timed out after 30 s
        NONE | info | order 17 paid
        NONE | info | import finished with error count 3
        NONE | debug | connection refused
        NONE | unknown | import finished, 0 errors
        NONE | unknown | job finished, failed: false, error: none
        NONE | unknown | queue drained (picked=50, failed=0)
        CODE | unknown | job finished, failed: true, error: none
        CODE | unknown | the import didn't finish
        """)
    void builtInRulesCategorizeMessagesOfCommonPrograms(LogErrorCategory category, String level, String message) {
        assertThat(classify(BUILT_IN, level, message).category()).isEqualTo(category);
    }

    @Test
    void resultShowsWhichRuleMatchedWhichText() {
        PatternClassification classification = classify(BUILT_IN, "warn", "write: No Space left");

        assertThat(classification)
                .isEqualTo(new PatternClassification(
                        LogErrorCategory.INFRASTRUCTURE,
                        LogErrorSeverity.CRITICAL,
                        0.82,
                        List.of(new Evidence(
                                "disk-full",
                                LogErrorCategory.INFRASTRUCTURE,
                                LogErrorSeverity.CRITICAL,
                                "No Space left",
                                9))));
    }

    @Test
    void errorMatchingNoRuleIsClassifiedAsCodeDefectWithZeroConfidence() {
        assertThat(classify(BUILT_IN, "error", "Zahlung fehlgeschlagen"))
                .isEqualTo(new PatternClassification(
                        LogErrorCategory.CODE,
                        LogErrorSeverity.HIGH,
                        0,
                        List.of(new Evidence("level", null, LogErrorSeverity.HIGH, "error", 0))));
    }

    @Test
    void stackTraceIsClassifiedByRootCauseNotByFrames() {
        String entry = """
            ERROR request failed
            java.lang.IllegalStateException: no session
            \tat shop.NullPointerGuard.run(NullPointerGuard.java:1)
            Caused by: java.net.ConnectException: Connection refused
            """;

        PatternClassification classification = BUILT_IN.classify("request failed", "error", entry);

        assertThat(classification.category()).isEqualTo(LogErrorCategory.INFRASTRUCTURE);
        assertThat(classification.evidence())
                .extracting(Evidence::rule)
                .contains("misuse")
                .doesNotContain("logic-exception");
    }

    @Test
    void userDefinedRuleTakesPrecedenceOverBuiltInRules() {
        PatternClassifier own =
                with("rules: [{id: bank, category: external, severity: low, any: acme ... bank, with: [refused, 5xx],"
                        + " unless: proxy}]");

        assertThat(classify(own, "fatal", "AcmeNorthBank: connection refused"))
                .extracting(PatternClassification::category, PatternClassification::severity)
                .containsExactly(LogErrorCategory.EXTERNAL, LogErrorSeverity.LOW);
        assertThat(classify(own, "error", "acme bank says 503").category()).isEqualTo(LogErrorCategory.EXTERNAL);
        assertThat(List.of(
                        "acme bank: no route to host",
                        "acme bank proxy: connection refused",
                        "acme a b c d e bank: connection refused"))
                .allMatch(each -> classify(own, "error", each).category() == LogErrorCategory.INFRASTRUCTURE);
    }

    @Test
    void userDefinedRuleReplacesTheBuiltInRuleWithTheSameId() {
        assertThat(classify(with("rules: [{id: deadlock, enabled: false}]"), "error", "race condition")
                        .confidence())
                .isZero();
        assertThat(classify(
                                with("rules: [{id: deadlock, category: external, weight: 1, any: race}]"),
                                "error",
                                "race condition")
                        .category())
                .isEqualTo(LogErrorCategory.EXTERNAL);
    }

    @Test
    void manuallySetCategoryAppliesToPatternsWithTheSameIdOrTemplate() {
        PatternClassifier learned = corrected("connection refused", LogErrorCategory.EXTERNAL, null);

        assertThat(List.of(
                        learned.classify(List.of("p2", "p1"), "<*> <*>", "info", ""),
                        classify(learned, "error", "connection refused")))
                .allMatch(each -> each.category() == LogErrorCategory.EXTERNAL && each.confidence() == 1);
    }

    @Test
    void userCorrectionAlsoAppliesToSimilarPatterns() {
        PatternClassifier learned = corrected(
                "call to ledger <*> failed: connection refused", LogErrorCategory.EXTERNAL, LogErrorSeverity.LOW);

        assertThat(classify(learned, "error", "call to ledger <*> failed: connection reset")
                        .evidence()
                        .getFirst())
                .isEqualTo(new Evidence(
                        "similar:p1",
                        LogErrorCategory.EXTERNAL,
                        LogErrorSeverity.LOW,
                        "call ledger failed connection",
                        16));
        assertThat(classify(learned, "error", "database: connection refused").category())
                .isEqualTo(LogErrorCategory.INFRASTRUCTURE);
    }

    @Test
    void reclassifyingASuccessMessageDoesNotAffectASimilarFailureMessageOrViceVersa() {
        assertThat(classify(
                                corrected("nightly export opened", LogErrorCategory.NONE, null),
                                "error",
                                "nightly export failed")
                        .reportsError())
                .isTrue();
        assertThat(classify(
                                corrected("nightly export failed", LogErrorCategory.CODE, null),
                                "info",
                                "nightly export opened")
                        .reportsError())
                .isFalse();
    }

    @Test
    void severityCorrectionDoesNotChangeCategory() {
        assertThat(classify(corrected("out of memory", null, LogErrorSeverity.LOW), "error", "out of memory"))
                .extracting(PatternClassification::category, PatternClassification::severity)
                .containsExactly(LogErrorCategory.INFRASTRUCTURE, LogErrorSeverity.LOW);
    }
}
