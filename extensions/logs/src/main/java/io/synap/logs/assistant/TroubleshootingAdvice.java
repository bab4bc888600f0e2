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
 * @param rules the ids of rules of the classifier, and categories
 * @param when a regular expression that the pattern or its example must contain; null for all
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

    /** That of the strongest rule for its category, or else that of the category. */
    static TroubleshootingAdvice of(AnalysisReport.TopPattern pattern) {
        return pattern.evidence().stream()
                .filter(each -> each.category() == pattern.category())
                .flatMap(each -> find(each.rule(), pattern.template() + "\n" + pattern.example()))
                .findFirst()
                .or(() -> find(pattern.category().text(), "").findFirst())
                .orElseThrow();
    }

    private static Stream<TroubleshootingAdvice> find(String rule, String words) {
        return ALL.stream()
                .filter(each -> each.rules.contains(rule)
                        && (each.when == null
                                || Pattern.compile("(?i)" + each.when)
                                        .matcher(words)
                                        .find()));
    }
}
