package io.synap.logs.analysis.classify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClassificationRuleParserTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
        {id: b, category: network, any: x} | line 3: category must be code, infrastructure
        {id: b, severity: none, any: x} | line 3: severity must be low
        {id: b, category: code, any: x, weight: 101} | line 3: weight must be an integer from 1 to 100
        {id: b, category: code, regex: x} | line 3: 'regex' is no key here
        {id: b, category: code} | line 3: the rule needs phrases in any
        {id: b, any: x} | line 3: the rule needs a category
        {category: code, any: x} | line 3: the rule has no id
        {id: a, category: code, any: x} | line 3: an earlier rule has the id a
        {id: b, id: c} | line 3: id is given twice
        {id: b, category: code, any: [x ... y ... z]} | line 3: a phrase has 1 to 12 words
        {id: b, category: code, any: ['<*>']} | line 3: a phrase has 1 to 12 words
        {id: b, category: code, any: [error: x]} | line 3: a phrase must be a text
        {id: b, category: code, any: &all [x], with: *all} | line 3: any cannot have an anchor
        {id: b, category: code, any: !!java.util.ArrayList [x]} | line 3: malformed YAML
        {id: b]} | line 3: malformed YAML
        [[[[[[[[[[[[x]]]]]]]]]]]] | malformed YAML: Nesting Depth
        """)
    void invalidRuleIsRejectedWithLineNumber(String rule, String message) {
        assertThatThrownBy(() -> ClassificationRuleParser.read("rules:\n- {id: a, category: code, any: x}\n- " + rule))
                .isInstanceOf(SynapException.class)
                .hasMessageContaining(message);
    }

    @Test
    void ruleFileExceedingByteOrPhraseLimitIsRejected() {
        assertThatThrownBy(() -> ClassificationRuleParser.read("#".repeat(ClassificationRuleParser.BYTES_MAX + 1)))
                .hasMessageContaining("at most 65536 bytes");
        assertThatThrownBy(() -> ClassificationRuleParser.read(
                        "rules: [{id: a, category: code, any: [" + "x,".repeat(2_001) + "]}]"))
                .hasMessageContaining("2000 phrases");
    }

    @Test
    void rulesRoundTripThroughTabIndentedJson() {
        List<ClassificationRule> rules = ClassificationRuleSet.BUILT_IN.rules();
        String json = new String(SnakeCaseJson.write(Map.of("rules", rules)), StandardCharsets.UTF_8);

        assertThat(ClassificationRuleParser.read(json.replace("{\"id\"", "\n\t{\"id\"")))
                .isEqualTo(rules);
    }
}
