package io.synap.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.synap.cli.command.CliClientCache;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.TerminalInfo;
import io.synap.cli.shell.ShellRootCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Errors and help of command lines that do not reach a server. */
final class UsageTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    private int run(String... words) {
        CliContext here = new CliContext(
                InputStream.nullInputStream(), out, err, TerminalInfo.NONE, Map.of(), new CliClientCache());
        CommandLine line = new CommandLine(new ShellRootCommand());
        CliCommandRegistry.addTo(line, here, words);
        return line.execute(words);
    }

    private String errors() {
        return err.toString(StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "kvv get a                              | 'synap' has no command 'kvv'         | did you mean kv?",
                "ping                                   | 'synap' has no command 'ping'        | did you mean health?",
                "--server db1 kv get a                  | '--server' must follow the command   | 'synap --help'",
                "kv gte a                               | 'synap kv' has no command 'gte'      | did you mean get?",
                "mget a                                 | 'synap' has no command 'mget'        | did you mean hash"
                        + " mget or kv mget?",
                "kv get a --rwa                         | 'synap kv get' has no option '--rwa' | did you mean --raw?",
                "kv get a -o jsn                        | 'jsn' is not a value of --output     | did you mean json?",
                "kv get a --color=alwas                 | 'alwas' is not a value of --color    | did you mean always?",
                "completion bahs                        | 'bahs' is not a value of SHELL       | did you mean bash?",
                "kv get                                 | Missing required parameter: 'KEY'    | 'synap kv get --help'",
                "kv get a b                             | 'synap kv get' does not take 'b'     | 'synap kv get --help'",
                "kv set a v --ttl 5x                    | '5x' is not a duration                | 'synap kv set"
                        + " --help'",
                "kv getex a                             | use one of --ttl, --at and --persist | 'synap kv getex"
                        + " --help'",
                "kv flushall                            | use --yes to confirm                 | 'synap kv flushall"
                        + " --help'",
                "kv get a --server ::                   | USAGE                                | 'synap kv get --help'",
                "kv get a --deadline 0s                 | must be more than 0                  | 'synap kv get --help'",
                "pubsub subscribe a --policy drop-oldes | use one of disconnect, drop-oldest   | did you mean"
                        + " drop-oldest?",
            })
    void usageErrorsSuggestSimilarCommandsOrValues(String line, String message, String hint) {
        assertThat(run(line.split(" ", -1))).isEqualTo(2);
        assertThat(errors().lines()).hasSize(2);
        assertThat(errors())
                .startsWith("error: USAGE ")
                .contains(message)
                .contains("hint: ")
                .contains(hint);
        assertThat(out.size()).isZero();
    }

    @Test
    void commandWithoutRequiredSubcommandListsItsSubcommands() {
        assertThat(run("kv")).isEqualTo(2);
        assertThat(errors()).contains("getset").contains("Set the value of a key");
    }

    @Test
    void http502FromAProxyGivesTheExitCodeForAnUnreachableServer() throws IOException {
        HttpServer proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext("/", request -> {
            request.sendResponseHeaders(502, -1);
            request.close();
        });
        proxy.start();
        try {
            assertThat(run(
                            "health",
                            "--server",
                            "127.0.0.1:" + proxy.getAddress().getPort()))
                    .isEqualTo(4);
        } finally {
            proxy.stop(0);
        }
        assertThat(errors()).contains("a proxy answers 502");
    }

    @Test
    void refusedConnectionPrintsNotConnectedAndExitsWith4() throws IOException {
        int port;
        InetAddress loopback = InetAddress.getLoopbackAddress();
        // The local port of a connection refuses connections, and no other process can take it.
        try (ServerSocket peer = new ServerSocket(0, 1, loopback);
                Socket held = new Socket(loopback, peer.getLocalPort(), loopback, 0)) {
            port = held.getLocalPort();
            assertThat(run("kv", "get", "a", "--server", "127.0.0.1:" + port)).isEqualTo(4);
        }
        assertThat(errors()).isEqualTo("""
            error: NOT_CONNECTED no server at 127.0.0.1:%d (Connection refused)
            hint: is the server running, and are the endpoints right?
            """.formatted(port));
    }

    @Test
    void helpForASubcommandPrintsThatSubcommandsUsage() {
        assertThat(run("help", "kv", "getex")).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).startsWith("Usage: synap kv getex [OPTIONS] KEY");
    }

    @Test
    void helpOfAnUnknownCommandSuggestsSimilarOnes() {
        assertThat(run("help", "kv", "gett")).isEqualTo(2);
        assertThat(errors()).contains("did you mean get");
    }

    @Test
    void exitCodesCommandListsTheCodesWithTheirMeanings() {
        assertThat(run("exit-codes")).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8))
                .contains("  4  Server unreachable")
                .contains("130  Interrupted");
    }

    @ParameterizedTest
    @CsvSource({"bash, complete -F _complete_synap", "zsh, bashcompinit", "fish, complete -c synap"})
    void shellCompletionScriptsIncludeSubcommandsAndOptions(String shell, String line) {
        assertThat(run("completion", shell)).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8))
                .contains(line)
                .contains("getset")
                .contains("nx");
    }
}
