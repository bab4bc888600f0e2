package io.synap.server.client;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RetrySafety;
import io.synap.server.core.command.CommandCatalogue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the retry lists in the sources of the Python and TypeScript clients with the command descriptors. */
final class ClientRetryListsTest {
    @Test
    void pythonClientRetriesOnlyCommandsThatAreSafeToRetry() throws IOException {
        String source = Files.readString(Path.of("../clients/python/synap/_commands.py"));
        assertSafe(list -> matches("(\\w+)=\"+([^\"]+)\"", definition(source, list))
                .flatMap(family -> matches("\\w+", family.group(2)).map(verb -> family.group(1) + "." + verb.group()))
                .collect(toSet()));
    }

    @Test
    void typeScriptClientRetriesOnlyCommandsThatAreSafeToRetry() throws IOException {
        String source = Files.readString(Path.of("../clients/typescript/src/commands.ts"));
        assertSafe(list -> {
            String regex = matches("['/](.+)['/]", definition(source, list))
                    .map(literal -> literal.group(1).replace("\\\\", "\\"))
                    .collect(joining());
            return namesOf(command -> command.name().matches(regex));
        });
    }

    private static void assertSafe(Function<String, Set<String>> lists) {
        assertThat(lists.apply("NUMBERED"))
                .isEqualTo(namesOf(command -> command.retrySafety() == RetrySafety.IN_SESSION));
        assertThat(lists.apply("READS")).contains("kv.get").isSubsetOf(namesOf(command -> !command.writes()));
        assertThat(lists.apply("IDEMPOTENT"))
                .contains("queue.create")
                .isSubsetOf(namesOf(command -> command.retrySafety() == RetrySafety.FREELY));
    }

    private static Set<String> namesOf(Predicate<CommandSpec> filter) {
        return CommandCatalogue.ALL.stream()
                .filter(CommandSpec::isCallableByName)
                .filter(filter)
                .map(CommandSpec::name)
                .collect(toSet());
    }

    /** Returns the indented lines that follow the assignment of a constant. */
    private static String definition(String source, String constant) {
        return matches(constant + " =.*((\\R .*)+)", source)
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private static Stream<MatchResult> matches(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results();
    }
}
