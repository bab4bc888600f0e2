package io.synap.logs.assistant;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.synap.logs.analysis.classify.LogErrorCategory;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TroubleshootingAdviceTest {

    @Test
    void adviceExistsForEveryErrorCategoryAndEveryRuleThatAssignsACategory() throws IOException {
        List<String> wanted = new ArrayList<>(LogErrorCategory.TEXTS);
        try (InputStream rules = LogErrorCategory.class.getResourceAsStream("rules.yaml")) {
            new YAMLMapper()
                    .readTree(rules)
                    .path("rules")
                    .valueStream()
                    .filter(rule -> rule.has("category"))
                    .forEach(rule -> wanted.add(rule.path("id").asText()));
        }

        assertThat(TroubleshootingAdvice.ALL.stream()
                        .filter(each -> each.when() == null)
                        .flatMap(each -> each.rules().stream()))
                .containsExactlyInAnyOrderElementsOf(wanted);
    }

    /** In a YAML flow sequence, a comma splits an unquoted sentence into two items. */
    @Test
    void suggestedChecksAreCompleteSentences() {
        assertThat(TroubleshootingAdvice.ALL.stream().flatMap(each -> each.checks().stream()))
                .allMatch(check -> check.matches("[A-Z].*\\."));
    }
}
