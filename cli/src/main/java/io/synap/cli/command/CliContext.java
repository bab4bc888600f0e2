package io.synap.cli.command;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;

/**
 * The streams, terminal, environment variables and connections that commands use. Immutable. The caller closes the
 * streams.
 *
 * @param environment environment variables such as SYNAP_SERVER and NO_COLOR
 */
public record CliContext(
        InputStream in,
        OutputStream out,
        OutputStream err,
        TerminalInfo terminal,
        Map<String, String> environment,
        CliClientCache clientCache)
        implements AutoCloseable {

    private static final int BUFFER_BYTES = 16 * 1024;

    /** The context of this process. */
    public static CliContext ofProcess() {
        Map<String, String> environment = System.getenv();
        return new CliContext(
                new FileInputStream(FileDescriptor.in),
                new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), BUFFER_BYTES),
                new FileOutputStream(FileDescriptor.err),
                TerminalInfo.of(environment),
                environment,
                new CliClientCache());
    }

    @Override
    public void close() {
        clientCache.close();
    }
}
