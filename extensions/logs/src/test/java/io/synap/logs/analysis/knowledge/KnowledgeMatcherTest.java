package io.synap.logs.analysis.knowledge;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.mining.pattern.PatternMiner;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KnowledgeMatcherTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        shop request <*> [<*>][<*>] | shop request 7 [saveOrder][Database refused the connection]
        print job "<*>" | print job "Printer 7 has no paper"
        """)
    void entryWithATemplateOfEarlierMiningRulesMatchesTheNarrowerPattern(String storedTemplate, String message) {
        KnowledgeContent entry = new KnowledgeContent(
                "Outage", List.of(), storedTemplate, "", "", "", List.of(), List.of(), KnowledgeContent.PRIVATE);
        String template = new PatternMiner(1 << 20, _ -> {}).add(message, 0).template();

        KnowledgeMatcher matcher = new KnowledgeMatcher(Set.of(), List.of(template), "", /* isRoutine= */ false);

        assertThat(template).isNotEqualTo(storedTemplate);
        assertThat(matcher.reasons(entry, 0).getFirst().kind()).isEqualTo("template");
    }
}
