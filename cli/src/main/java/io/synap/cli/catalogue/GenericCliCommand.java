package io.synap.cli.catalogue;

import static io.synap.cli.command.CliResultPrinter.field;
import static io.synap.cli.command.CliResultPrinter.result;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.CliSubscriptionPrinter;
import io.synap.cli.command.JsonToRequestConverter;
import io.synap.cli.output.JsonValueFormatter;
import io.synap.cli.output.PlainTextFormatter;
import io.synap.client.wire.Value;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;

/** Sends any command of the server by its name. Stateless. */
public final class GenericCliCommand {
    /** Subscription commands whose names do not end in {@code .subscribe}. */
    private static final Set<String> OTHER_SUBSCRIPTIONS = Set.of("kv.watch", "presence.join");

    private static final CliParameter<String> NAME = CliParameter.text("[COMMAND]", "", "");
    private static final CliParameter<List<String>> FIELDS = CliParameter.texts("[NAME=VALUE...]", "", "");
    private static final CliParameter<Boolean> LIST =
            CliParameter.flag("--list", "", "List the names of all commands of the server.");
    private static final CliParameter<String> JSON = CliParameter.text(
            "--json OBJECT", "", "Arguments as a JSON object, - for standard input, or @FILE for a file.");

    private GenericCliCommand() {}

    public static CliCommand command() {
        return new CliCommand(
                        "command",
                        "Send any command of the server by its name, such as kv.get or queue.publish. Subscriptions"
                                + " print events until interrupted.")
                .with(NAME, FIELDS)
                .with(LIST, JSON)
                .with(CliSubscriptionPrinter.STOP_OPTIONS)
                .usage(help -> help.footer(
                        "",
                        "NAME=VALUE is text (also - and @FILE), NAME:=JSON is any JSON value:",
                        "  synap command queue.publish queue=mail payload=hello priority:=7",
                        "  synap command stream.subscribe room=orders from=first --count 10"))
                .runs(GenericCliCommand::run);
    }

    private static int run(CliInvocation run) {
        if (run.has(NAME) == run.has(LIST)) {
            throw run.usageError("use either COMMAND or --list");
        }
        if (run.has(LIST)) {
            return field("commands").print(run, run.call("command.list", new CliRequestBuilder()));
        }
        String name = run.get(NAME);
        CliRequestBuilder request = request(run);
        if (name.endsWith(".subscribe") || OTHER_SUBSCRIPTIONS.contains(name)) {
            return CliSubscriptionPrinter.print(
                    run,
                    name,
                    request,
                    "following; press Ctrl-C to stop",
                    (_, event) -> event.type() + "  "
                            + PlainTextFormatter.escaped(
                                    JsonValueFormatter.of(new Value.Structure(event.members())),
                                    /* keepLines= */ true));
        }
        // Always uses the WebSocket, because HTTP routes cannot carry every argument type.
        Value reply = CliInvocation.await(run.client().command(name, request.build()));
        return result().okIf(value -> !value.isNull()).print(run, reply);
    }

    private static CliRequestBuilder request(CliInvocation run) {
        CliRequestBuilder request = new CliRequestBuilder();
        for (String argument : run.find(FIELDS).orElse(List.of())) {
            int equals = argument.indexOf('=');
            if (equals < 1 || argument.startsWith(":=")) {
                throw run.usageError("'" + argument + "' is neither NAME=VALUE nor NAME:=JSON");
            }
            boolean isJson = argument.charAt(equals - 1) == ':';
            String name = argument.substring(0, isJson ? equals - 1 : equals);
            String value = argument.substring(equals + 1);
            if (request.has(name)) {
                throw run.usageError("'" + name + "' is specified twice");
            }
            if (!isJson) {
                request.bytes(name, run.content(value));
            } else if (JsonToRequestConverter.isValidJson(value)) {
                request.json(name, value);
            } else {
                throw run.usageError("'" + value + "' is not valid JSON");
            }
        }
        run.find(JSON)
                .ifPresent(document ->
                        request.merge(JsonToRequestConverter.toRequest(readDocument(run, document), "--json")));
        return request;
    }

    private static byte[] readDocument(CliInvocation run, String document) {
        return document.equals("-") || document.startsWith("@")
                ? run.content(document)
                : document.getBytes(StandardCharsets.UTF_8);
    }
}
