package io.synap.server.cli;

import io.synap.cli.command.CliErrorReporter;
import io.synap.logs.mining.file.FilePatternMiner;
import io.synap.logs.parse.LogFileReader;
import io.synap.protocol.text.InvalidTextCounter;
import io.synap.protocol.text.TextEncoding;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code logs} command group. {@link RootCliCommand} adds the subcommands that need a server. */
@Command(
        name = "logs",
        description = "Analyse logs.",
        mixinStandardHelpOptions = true,
        subcommands = LogAnalysisCliCommand.Mine.class)
final class LogAnalysisCliCommand {
    /** Mines a file without a server. */
    @Command(
            name = "mine",
            description = "Print the pattern of each line of a log as CSV. It needs no server.",
            mixinStandardHelpOptions = true)
    static final class Mine implements Callable<Integer> {
        @Parameters(paramLabel = "FILE", description = "The log, also with gzip; - for standard input.")
        private Path file = Path.of("-");

        @Option(
                names = "--encoding",
                paramLabel = "NAME",
                description = "Encoding of the log, such as windows-1252, Shift_JIS or UTF-16LE. The default is UTF-8,"
                        + " or what a byte order mark says.")
        private String encoding = "";

        @Override
        public Integer call() throws IOException {
            TextEncoding declared = TextEncoding.named(encoding);
            if (Files.isDirectory(file)) {
                throw new IOException(file + " is a folder; name a log in it");
            }
            // The rest of the heap is headroom for the garbage collector and for the tables that an eviction builds.
            long bytesMax = Runtime.getRuntime().maxMemory() / 3;
            try (InputStream log = file.toString().equals("-") ? System.in : Files.newInputStream(file)) {
                InputStream text = declared.toUtf8(LogFileReader.decompressed(log));
                // System.out would hide a full disk.
                report(FilePatternMiner.mine(text, new FileOutputStream(FileDescriptor.out), bytesMax));
            } catch (IOException e) {
                if (!CliErrorReporter.isClosedPipe(String.valueOf(e.getMessage()))) {
                    throw e;
                }
            }
            return ServerExitCodes.OK;
        }

        private static void report(FilePatternMiner.Summary summary) {
            if (summary.isExport()) {
                System.err.println("synap: the file is a JSON or CSV export, so 'line' numbers its entries");
            }
            if (summary.invalidLines() > 0) {
                System.err.println("synap: " + InvalidTextCounter.warning(summary.invalidLines(), "--encoding"));
            }
            if (summary.cutLines() > 0) {
                System.err.println("synap: the last entry of the export breaks off");
            }
            if (summary.evictedPatterns() > 0) {
                System.err.printf(
                        "synap: %d of %d patterns were evicted, so later lines could not widen them;"
                                + " SYNAP_JAVA_OPTS=-Xmx1g keeps more%n",
                        summary.evictedPatterns(), summary.patterns());
            }
        }
    }
}
