package io.synap.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class LibrariesTest {
    @Test
    @Tag("ci")
    void librariesThatWereWrittenForRedisWork() throws Exception {
        assertThat(Script.withNode("checks/libraries").run("npm", "test")).containsPattern("Tests +\\d+ passed");
    }
}
