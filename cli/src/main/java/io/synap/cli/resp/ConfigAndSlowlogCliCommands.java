package io.synap.cli.resp;

import static io.synap.cli.command.CliResultPrinter.done;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.ServerAddress;
import io.synap.cli.output.CliResultBuilder;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The commands {@code config} and {@code slowlog}, which use the Redis protocol. Stateless. */
public final class ConfigAndSlowlogCliCommands {
    public static final String ADVICE = "use --resp to set the address";

    private static final int RESP_PORT_DEFAULT = 6380;

    public static final CliParameter<String> ADDRESS = CliParameter.text(
            "--resp HOST:PORT",
            "",
            "RESP address, or rediss://HOST:PORT for TLS; default: $SYNAP_RESP, then the RESP port of the"
                    + " server.");
    private static final CliParameter<String> PATTERN = CliParameter.text(
                    "[PATTERN]", "", "A pattern such as max*; default: all settings.")
            .withDefault("*");
    private static final CliParameter<String> TEXT = CliParameter.text(
                    "[TEXT]", "", "Only settings whose names contain TEXT.")
            .withDefault("");
    private static final CliParameter<String> NAME = CliParameter.text("NAME", "", "");
    private static final CliParameter<String> VALUE = CliParameter.text("VALUE", "", "");
    private static final CliParameter<Long> LIMIT = CliParameter.number(
                    "--limit N", "", "Maximum number of entries; default: 10.")
            .withDefault(10L);

    private ConfigAndSlowlogCliCommands() {}

    public static CliCommandGroup config() {
        CliCommandGroup config = new CliCommandGroup("config", "Show, change, reload and check settings.");
        config.command("get", "Print settings by their names in Redis. Exit code 1 if none matches.", PATTERN, ADDRESS)
                .runs(invocation -> printSettings(
                        invocation,
                        callOverResp(invocation, "CONFIG", "GET", invocation.get(PATTERN))
                                .elements()));
        config.command("set", "Change a live setting, by its name in Redis.", NAME, VALUE, ADDRESS)
                .runs(invocation -> done("OK")
                        .print(
                                invocation,
                                callOverResp(
                                        invocation, "CONFIG", "SET", invocation.get(NAME), invocation.get(VALUE))));
        config.command("show", "List the effective settings, and where they come from.", TEXT)
                .runs(invocation -> {
                    List<Value> rows = invocation.call("config.show").get("settings").elements().stream()
                            .filter(setting -> setting.get("name").text().contains(invocation.get(TEXT)))
                            .toList();
                    invocation.output().rows(List.of("name", "value", "source", "live"), rows);
                    return rows.isEmpty() ? ExitCodes.NEGATIVE : ExitCodes.OK;
                });
        config.command("reload", "Reload the configuration file, and list the settings that have changed.")
                .runs(invocation -> {
                    invocation
                            .output()
                            .rows(
                                    List.of("name", "value", "applied"),
                                    invocation
                                            .call("config.reload")
                                            .get("settings")
                                            .elements());
                    return ExitCodes.OK;
                });
        return config;
    }

    public static CliCommandGroup slowLog() {
        CliCommandGroup slowLog = new CliCommandGroup("slowlog", "Show the slow log of the Redis protocol.");
        slowLog.command("get", "List slow commands, newest first.", LIMIT, ADDRESS)
                .runs(invocation -> {
                    Value entries = callOverResp(invocation, "SLOWLOG", "GET", Long.toString(invocation.get(LIMIT)));
                    List<Value> rows = entries.elements().stream()
                            .map(entry -> slowLogRow(entry.elements()))
                            .toList();
                    invocation.output().rows(List.of("id", "at", "micros", "command", "client"), rows);
                    return ExitCodes.OK;
                });
        slowLog.command("reset", "Clear the slow log.", ADDRESS)
                .runs(invocation -> done("OK").print(invocation, callOverResp(invocation, "SLOWLOG", "RESET")));
        return slowLog;
    }

    /** Prints the reply of CONFIG GET, in which names and values alternate. */
    private static int printSettings(CliInvocation invocation, List<Value> settings) {
        List<Value> rows = new ArrayList<>();
        for (int i = 0; i + 1 < settings.size(); i += 2) {
            rows.add(new CliResultBuilder()
                    .value("name", settings.get(i))
                    .value("value", settings.get(i + 1))
                    .build());
        }
        invocation.output().rows(List.of("name", "value"), rows);
        return rows.isEmpty() ? ExitCodes.NEGATIVE : ExitCodes.OK;
    }

    private static Value slowLogRow(List<Value> entry) {
        return new CliResultBuilder()
                .value("id", entry.get(0))
                .text("at", Instant.ofEpochSecond(entry.get(1).integer()).toString())
                .value("micros", entry.get(2))
                .text(
                        "command",
                        entry.get(3).elements().stream().map(Value::text).collect(Collectors.joining(" ")))
                .value("client", entry.size() > 4 ? entry.get(4) : Value.nothing())
                .build();
    }

    private static Value callOverResp(CliInvocation invocation, Object... words) {
        ServerAddress address = address(invocation);
        try (CliRespConnection connection = new CliRespConnection(
                address, invocation.tls(), invocation.deadline(), StandardCharsets.UTF_8, ADVICE)) {
            connection.logIn(invocation.credentials());
            return connection.call(words);
        }
    }

    /** The server's address for the Redis protocol. */
    public static ServerAddress address(CliInvocation invocation) {
        Optional<String> configured = invocation
                .find(ADDRESS)
                .or(() -> Optional.ofNullable(invocation.context().environment().get("SYNAP_RESP")));
        if (configured.isPresent()) {
            return ServerAddress.parse(configured.get(), RESP_PORT_DEFAULT);
        }
        ServerAddress first = ServerAddress.parse(invocation.servers().getFirst());
        // The default HTTP port implies the default RESP port. This also works if the server has HTTP disabled.
        return first.port() == ServerAddress.PORT_DEFAULT && !first.secure()
                ? new ServerAddress(/* secure= */ false, first.host(), RESP_PORT_DEFAULT)
                : discoverRespAddress(invocation);
    }

    /** Asks the server for its RESP port, because the default port may belong to another server on the same host. */
    private static ServerAddress discoverRespAddress(CliInvocation invocation) {
        ServerAddress server = ServerAddress.firstListening(invocation.servers());
        Map<String, String> settings = new HashMap<>();
        try {
            invocation
                    .call("config.show", new CliRequestBuilder())
                    .get("settings")
                    .elements()
                    .forEach(each -> settings.put(
                            each.get("name").text(), each.get("value").text()));
        } catch (SynapClientException e) {
            // Without permission to read the settings, fall back to the default RESP port.
            if (!e.is(ErrorCode.NO_PERMISSION)) {
                throw e;
            }
        }
        return derive(server, settings, invocation.credentials().isPresent());
    }

    /** Derives the RESP address from the server's settings, which are empty if the user may not read them. */
    static ServerAddress derive(ServerAddress server, Map<String, String> settings, boolean hasLogin) {
        // Behind a proxy or port mapping, the server's configured ports do not apply.
        boolean isDirect = Integer.toString(server.port()).equals(settings.get("http.port"));
        ServerAddress resp = isDirect
                ? new ServerAddress(
                        "true".equals(settings.get("tls.resp")),
                        server.host(),
                        Integer.parseInt(settings.getOrDefault("resp.port", "0")))
                : new ServerAddress(/* secure= */ false, server.host(), RESP_PORT_DEFAULT);
        if (hasLogin && server.secure() && !resp.secure() && !isLoopback(resp)) {
            throw new IllegalArgumentException(
                    "the login would be sent to " + resp + " without TLS; name the address of the Redis protocol with"
                            + " --resp rediss://HOST:PORT, or without TLS with --resp"
                            + " HOST:PORT");
        }
        return resp;
    }

    private static boolean isLoopback(ServerAddress address) {
        try {
            return InetAddress.getByName(address.bareHost()).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
