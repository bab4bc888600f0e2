package io.synap.scripts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class LibrariesIT {
    @Test
    void nodeJsLibrariesBuiltOnRedisWorkAgainstThisServer() throws Exception {
        CheckoutProcessRunner.withNode("tests/libraries").assertTestsPass();
    }

    @Test
    @Tag("nightly")
    void migratingBullMqQueuesFromValkeyLosesNoJob() throws Exception {
        CheckoutProcessRunner.require("valkey-server");
        String printed = CheckoutProcessRunner.withNode("tests/libraries").run("npm", "run", "migration");
        System.getLogger(LibrariesIT.class.getName()).log(System.Logger.Level.INFO, printed);
    }
}
