package io.synap.server.lifecycle.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RemovalAnnouncementsTest {
    private static RemovalAnnouncements changelog(String coming, String released) {
        return new RemovalAnnouncements("# Changelog\n\n## Unreleased\n\n" + coming + "\n\n## 1.2\n\n" + released);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        cli synap_queue_tail                                       | queue tail
        cli synap_queue_peek --follow                              | --follow
        http GET /api/v1/queues                                    | /api/v1/queues
        http GET /api/v1/queues ?prefix                            | prefix
        http POST /api/v1/queues field name                        | name
        metric synap_keys gauge                                    | synap_keys
        resp qtail arity -2                                        | qtail
        java io.synap.Queue$Stats                                  | Stats
        java io.synap.Stats :: io.synap.Stats(long, long)          | Stats
        java io.synap.Queue :: long remove(java.lang.String, long) | Queue.remove
        """)
    void removalNeedsItsWholeNameAsCodeInTheFirstSection(String line, String name) {
        List<String> removed = List.of(line);
        String code = "`" + name + "`";

        assertThat(changelog(code, "").missingFor(removed)).isEmpty();
        assertThat(changelog(name + ", `" + name + "s`, `" + name + ".x`", code).missingFor(removed))
                .containsExactly("CHANGELOG.md lacks " + code + " for the removal of: " + line);
    }

    @Test
    void commandAnnouncesItsOptionsOnlyIfItIsRemovedToo() {
        RemovalAnnouncements changelog = changelog("`synap queue tail`", "");

        assertThat(changelog.missingFor(List.of("cli synap_queue_tail", "cli synap_queue_tail --count")))
                .isEmpty();
        assertThat(changelog.missingFor(List.of("cli synap_queue_tail --count")))
                .hasSize(1);
    }
}
