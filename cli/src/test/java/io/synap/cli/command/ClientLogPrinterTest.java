package io.synap.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;

final class ClientLogPrinterTest {
    @Test
    void printsLostConnectionButNotRefusedConnectionOrPermissionChange() {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        ClientLogPrinter notes = new ClientLogPrinter(new PrintStream(printed, true, StandardCharsets.UTF_8));

        for (String what : List.of(
                "cannot connect to ws://db1",
                "connection to ws://db1 lost",
                "connection to ws://db1 lost: closed by the server: 4401")) {
            LogRecord line = new LogRecord(Level.WARNING, "{0}; the client keeps trying");
            line.setParameters(new Object[] {what});
            notes.publish(line);
        }

        assertThat(printed.toString(StandardCharsets.UTF_8))
                .isEqualToIgnoringNewLines("note: connection to ws://db1 lost; the client keeps trying");
    }
}
