package io.synap.scripts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class LibrariesIT {
    @Test
    void librariesThatWereWrittenForRedisWork() throws Exception {
        CheckoutProcessRunner.withNode("tests/libraries").assertTestsPass();
    }
}
