package io.synap.monitoring.replay;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResponseComparisonTest {
    private static RedactedHttpMessage message(String body) {
        return new RedactedHttpMessage(
                Map.of("content-type", "application/json"), body.replace('\'', '"'), false, false);
    }

    private static JsonNode compare(
            RedactedHttpMessage before, int status, RedactedHttpMessage after, String... ignored) {
        return ResponseComparison.compare(
                200, before, status, after, List.of(ignored), HttpRedactor.placeholderPattern(List.of()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        {'a':1,'b':[2]}            | {'b':[2.0],'a':1}           | ``
        {'a':9007199254740992}     | {'a':9007199254740993}      | changed /a
        {'a':1}                    | {'a':1,'b/c':{'d':1}}       | added /b~1c
        {'a':{'b':1,'c':2}}        | {'a':{'b':3}}               | removed /a/c changed /a/b
        {'a':1}                    | {'a':'1'}                   | type_changed /a
        {'a':{'b':1}}              | {'a':null}                  | type_changed /a
        [{'a':1},{'a':2}]          | [{'a':1,'b':1},{'a':2,'b':1}] | added /*/b
        [{'a':1},{'a':2,'b':1}]    | [{'a':1,'b':1},{'a':2}]     | changed /0/b changed /1/b
        {'a':[]}                   | {'a':[{'b':1}]}             | changed /a/0
        {'a':'x [secret-1]','b':'[secret-2]'} | {'a':'x [secret-2]','b':'c'} | ``
        {'a':1}                    | <html>                      | `type_changed `
        one                        | two                         | `changed `
        {'meta':{'a':1},'l':[{'at':1}]} | {'l':[{'at':'x'}],'z':{'id':1}} | added /z
        {'z':{'id':1,'n':1}}       | {'z':{'id':2,'n':2}}        | changed /z/n
        """)
    void eachDifferingJsonFieldIsListedOnceAsAddedRemovedRetypedOrChanged(
            String before, String after, String expected) {
        JsonNode result = compare(message(before), 200, message(after), "/meta", "/l/*/at", "/**/id");

        assertThat(Stream.of("added", "removed", "type_changed", "changed")
                        .flatMap(list -> result.get(list)
                                .valueStream()
                                .map(each -> list + " " + each.get("path").asText()))
                        .collect(Collectors.joining(" ")))
                .isEqualTo(expected);
        assertThat(result.get("same_structure").asBoolean()).isEqualTo(!expected.matches("(added|removed|type).*"));
        assertThat(result.get("same_values").asBoolean()).isEqualTo(!expected.matches("(.* )?changed.*"));
    }

    @Test
    void changedStatusOrMediaTypeIsAStructuralDifference() {
        RedactedHttpMessage withCharset =
                new RedactedHttpMessage(Map.of("content-type", "Application/JSON; charset=utf-8"), "1", false, false);
        RedactedHttpMessage text = new RedactedHttpMessage(Map.of("content-type", "text/plain"), "1", false, false);

        assertThat(compare(message("1"), 200, withCharset).get("same_structure").asBoolean())
                .isTrue();
        assertThat(compare(message("1"), 200, text).get("same_structure").asBoolean())
                .isFalse();
        assertThat(compare(message("1"), 201, message("1"))
                        .get("same_structure")
                        .asBoolean())
                .isFalse();
    }

    @Test
    void truncatedBodiesAreNeverReportedAsEqual() {
        RedactedHttpMessage cut = new RedactedHttpMessage(Map.of(), "[1", true, false);

        assertThat(compare(cut, 200, cut).toString())
                .contains("\"same_structure\":false", "\"same_values\":false", "\"compared_as\":\"truncated\"");
    }

    @Test
    void differenceListIsCappedAt100AndOmissionsAreCounted() {
        JsonNode result = compare(message("[" + "1,".repeat(250) + "0]"), 200, message("[" + "2,".repeat(250) + "0]"));

        assertThat(result.get("changed")).hasSize(100);
        assertThat(result.get("differences_omitted").asInt()).isEqualTo(150);
    }
}
