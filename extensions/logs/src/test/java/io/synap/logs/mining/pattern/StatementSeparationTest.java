package io.synap.logs.mining.pattern;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StatementSeparationTest {
    private static final List<String> STATEMENTS = List.of(
            "loadCart/Cart was read from the cache",
            "pay/Card accepted",
            "ship/Parcel handed to the carrier",
            "login/Welcome back",
            "saveOrder/Database refused the connection",
            "mail/invoice 7 sent");

    private final PatternRegistryFixture project = new PatternRegistryFixture(1 << 24);

    @ParameterizedTest
    @ValueSource(
            strings = {
                "request 7 [@][%]",
                "request 7 (@) (%)",
                "request 7 {@} {%}",
                "request 7 \"@\" \"%\"",
                "request 7 '%'",
                "request 7 [%]",
                "request 7 (%)",
                "[%]",
                "\"%\" pod=7",
                "request 7 [%] took 7 ms",
                "request 7 \"%\" took 7 ms",
                "handled request 7 (%)",
                "handled request 7 \"%\"",
                "trace: 7 span: 7 [@][%][id: 7]",
                "app=shop zone=lan [%]",
                "request 7 of the web shop [@][%]"
            })
    void enclosedStatementsKeepSeparatePatterns(String format) {
        for (String statement : STATEMENTS) {
            String[] methodAndText = statement.split("/", -1);
            project.add(format.replace("@", methodAndText[0]).replace("%", methodAndText[1]));
        }
        assertThat(project.counts()).hasSameSizeAs(STATEMENTS);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "request 7 [login][Guest % has left]",
                "request 7 [login][Welcome back][name: %]",
                "request 7 \"Guest % has left\"",
                "[%][Card accepted]",
                "[Timer %] started",
                "user [%] has left",
                "search \"%\""
            })
    void enclosedWordsThatVaryBecomeVariables(String format) {
        PatternRegistryFixture.NAMES.subList(0, 4).forEach(name -> project.add(format.replace("%", name)));
        assertThat(project.counts()).containsOnlyKeys(format.replaceAll("[7%]", "<*>"));
    }

    @Test
    void halfOfAnEnclosedStatementBecomesAVariableAfterManyValues() {
        Random random = new Random(1);
        for (int i = 0; i < 32; i++) {
            project.add("request 7 [Greeting " + PatternRegistryFixture.word(random) + "]");
        }
        assertThat(project.counts()).containsOnlyKeys("request <*> [Greeting <*>]");
    }

    @ParameterizedTest
    @CsvSource({"request 7 [%]", "request 7 \"%\"", "the job ended with state=%", "the disk is %", "%.7"})
    void errorsNeverJoinTheVariablesOfInfoMessages(String format) {
        for (int restarts = 0; restarts < 2; restarts++) {
            for (String name : PatternRegistryFixture.NAMES) {
                project.add("info", format.replace("%", name));
                project.add("error", format.replace("%", "no" + name));
            }
            project.restart();
        }
        assertThat(project.stored.values())
                .hasSize(2)
                .allSatisfy(stored ->
                        assertThat(StoredPattern.readHead(stored).levels()).hasSize(1));
    }

    @Test
    void quotedFreeTextBecomesAVariable() {
        Random random = new Random(1);
        for (int i = 0; i < 400; i++) {
            project.add("search \"A%1$s b%1$s c%1$s\"".formatted(PatternRegistryFixture.word(random)));
        }
        assertThat(project.counts()).hasSizeLessThan(300);
    }

    @Test
    void sameTextHasOnePatternAtAnyLevel() {
        assertThat(project.add("error", "the disk is 99 % full"))
                .isEqualTo(project.add("info", "the disk is 7 % full"));
    }
}
