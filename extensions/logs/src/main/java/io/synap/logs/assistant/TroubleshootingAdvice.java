package io.synap.logs.assistant;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.synap.extension.text.ClasspathResources;
import io.synap.logs.analysis.report.AnalysisReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The built-in advice for one kind of cause. Immutable.
 *
 * @param rules the classification rule ids and categories that it applies to
 * @param when a regex that the template or example must contain, or null to always apply
 */
record TroubleshootingAdvice(List<String> rules, @Nullable String when, String cause, List<String> checks) {

    static final List<TroubleshootingAdvice> ALL = read();

    private static List<TroubleshootingAdvice> read() {
        try {
            return List.of(new YAMLMapper()
                    .readValue(
                            ClasspathResources.text(TroubleshootingAdvice.class, "advice.yaml"),
                            TroubleshootingAdvice[].class));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns the advice for the strongest rule that supports the pattern's category, falling back to the category's
     * advice.
     */
    static TroubleshootingAdvice of(AnalysisReport.TopPattern pattern) {
        return pattern.evidence().stream()
                .filter(evidence -> evidence.category() == pattern.category())
                .flatMap(evidence -> find(evidence.rule(), pattern.template() + "\n" + pattern.example()))
                .findFirst()
                .or(() -> find(pattern.category().text(), "").findFirst())
                .orElseThrow();
    }

    private static Stream<TroubleshootingAdvice> find(String rule, String words) {
        return ALL.stream()
                .filter(advice -> advice.rules.contains(rule)
                        && (advice.when == null
                                || Pattern.compile("(?i)" + advice.when)
                                        .matcher(words)
                                        .find()));
    }
}
