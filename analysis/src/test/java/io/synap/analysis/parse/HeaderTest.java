package io.synap.analysis.parse;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HeaderTest {
    private static final List<String> MESSAGES =
            List.of("Server started on port 80", "closing the idle connection", "disk is full", "retry later, please");

    private static String message(Header header, String line) {
        return line.substring(header.messageStart(line)).strip();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "Dec  4 06:55:46 gate sshd[24200]: ",
                "2026-03-01 10:00:00,123 INFO [pool 1] com.example.Shop - ",
                "10:00:00.123 [main] WARN  c.e.Shop -- ",
                "2026-03-01T10:00:00.123Z ERROR ",
                "2026/03/01 10:00:00 ",
                "2026/03/01 10:00:00 [error] 31#31: ",
                "2026-03-01 10:00:00.120 UTC [881] LOG:  ",
                "I0301 10:00:00.123456    1 server.go:42] ",
                "WARNING:shop.cart:",
                "[Sun Mar 01 10:00:00 2026] [notice] ",
                "20260301-10:00:00|Cart|3001|",
                "2026-03-01T10:00:00Z\tinfo\tcart/add.go:7\t"
            })
    void theMessageFollowsTheHeader(String start) {
        Header header = Header.learn(MESSAGES.stream().map(each -> start + each).toList());
        assertThat(MESSAGES)
                .allSatisfy(each -> assertThat(message(header, start + each)).isEqualTo(each));
    }

    @Test
    void aNameBeforeTheMessageCanContainBlanks() {
        for (String closing : List.of(": ", " - ")) {
            Header header = Header.learn(MESSAGES.stream()
                    .map(each -> "10:00:00 editor" + closing + each)
                    .toList());
            assertThat(message(header, "10:00:00 my own editor" + closing + "saved"))
                    .isEqualTo("saved");
        }
    }

    @Test
    void linesWithoutTheTimeOfTheOthersAreAllMessage() {
        String start = "2026-03-01 10:00:00 INFO ";
        List<String> sample = new ArrayList<>(List.of("Out of memory"));
        MESSAGES.forEach(each -> sample.add(start + each));
        Header header = Header.learn(sample);
        assertThat(message(header, start + "disk is full")).isEqualTo("disk is full");
        assertThat(message(header, "Out of memory")).isEqualTo("Out of memory");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '§',
            ignoreLeadingAndTrailingWhitespace = false,
            value = {
                "10:00:00\tinfo\tcart/add.go:7\t§order paid\t{\"id\": 1}",
                "10:00:00|Cart|§order paid|",
                "10.0.0.1 - - [01/Mar/2026:10:00:00 +0000] §\"GET /a HTTP/1.1\" 200 12 \"-\" \"curl/8\""
            })
    void fieldsAfterTheMessageDoNotMakeItAHeader(String start, String message) {
        assertThat(message(Header.learn(List.of(start + message)), start + message))
                .isEqualTo(message);
    }

    @Test
    void aLineWithTooFewColumnsIsAllMessage() {
        assertThat(message(new Header(' ', 3, ' ', false), "shutting down")).isEqualTo("shutting down");
        assertThat(message(new Header('|', 3, ' ', false), "a|b")).isEqualTo("a|b");
    }
}
