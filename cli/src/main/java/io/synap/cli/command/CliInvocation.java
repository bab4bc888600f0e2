package io.synap.cli.command;

import io.synap.cli.output.CliOutput;
import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.tls.TlsFiles;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/**
 * One run of a command: the values of its parameters, the client and the output. Confined to one run at a time; picocli
 * sets the values before each run.
 */
public final class CliInvocation implements Callable<Integer> {
    private static final Duration DEFAULT_DEADLINE = Duration.ofSeconds(10);
    /** The option of long-polling requests. Its value is added to the deadline. */
    public static final CliParameter<Duration> WAIT =
            CliParameter.time("--wait TIME", "wait_ms", "How long to block if no data is available (long polling).");

    private final CliCommand command;
    private final CliContext context;
    private final CommandSpec spec = CommandSpec.wrapWithoutInspection(this);
    private final Map<CliParameter<?>, ArgSpec> arguments;

    CliInvocation(CliCommand command, CliContext context, Map<CliParameter<?>, ArgSpec> arguments) {
        this.command = command;
        this.context = context;
        this.arguments = arguments;
    }

    /** Returns the picocli model of this command. */
    CommandSpec spec() {
        return spec;
    }

    public CliContext context() {
        return context;
    }

    @Override
    public Integer call() throws Exception {
        try {
            return command.run(this);
        } catch (SynapClientException e) {
            throw ConnectionErrorHints.withHint(e);
        }
    }

    public CliOutput output() {
        return GlobalCliOptions.output(this);
    }

    /** The servers that {@code --server} or the environment name. */
    public List<String> servers() {
        return GlobalCliOptions.servers(this);
    }

    /** Returns the TLS certificate and key files. */
    public TlsFiles tls() {
        return GlobalCliOptions.tls(this);
    }

    /** The credentials for the server. */
    public CliCredentials credentials() {
        return GlobalCliOptions.credentials(this);
    }

    /** The time limit of a call. */
    public Duration deadline() {
        return deadlineOr(DEFAULT_DEADLINE);
    }

    /**
     * Returns the value of {@code --deadline}, or the specified default. Slow commands use this to raise the default.
     */
    public Duration deadlineOr(Duration defaultTime) {
        return GlobalCliOptions.deadline(this).orElse(defaultTime);
    }

    /** Whether a parameter is on the command line. */
    public boolean has(CliParameter<?> parameter) {
        ArgSpec argument = arguments.get(parameter);
        return argument != null && isPresent(argument) && !isOff(argument);
    }

    /** Whether the argument is a flag that is explicitly set to false. */
    private static boolean isOff(ArgSpec argument) {
        return argument.arity().max() == 0 && argument.stringValues().getLast().equalsIgnoreCase("false");
    }

    private static boolean isPresent(@Nullable ArgSpec argument) {
        return argument != null && !argument.stringValues().isEmpty();
    }

    /** The value of a parameter, or its default. */
    public <T> Optional<T> find(CliParameter<T> parameter) {
        ArgSpec argument = arguments.get(parameter);
        if (argument == null || !isPresent(argument)) {
            return parameter.defaultValue();
        }
        // picocli converts to the type of the parameter.
        @SuppressWarnings("unchecked")
        T value = (T) argument.getValue();
        return Optional.ofNullable(value);
    }

    /** The value of a parameter that is required or has a default. */
    public <T> T get(CliParameter<T> parameter) {
        return find(parameter).orElseThrow();
    }

    /** The text of the first argument, for messages. */
    public String firstArgument() {
        return spec.positionalParameters().stream()
                .limit(1)
                .map(argument -> String.join(" ", argument.stringValues()))
                .collect(Collectors.joining());
    }

    /** Builds a request from all positional arguments and options. */
    public CliRequestBuilder request() {
        return request(true);
    }

    /** Builds a request from the positional arguments only. */
    public CliRequestBuilder argumentFields() {
        return request(false);
    }

    /** Builds a request from one parameter. */
    public CliRequestBuilder fieldOf(CliParameter<?> parameter) {
        CliRequestBuilder request = new CliRequestBuilder();
        addTo(request, parameter);
        return request;
    }

    private CliRequestBuilder request(boolean withOptions) {
        CliRequestBuilder request = new CliRequestBuilder();
        arguments.keySet().stream()
                .filter(parameter -> withOptions || !parameter.isOption())
                .forEach(parameter -> addTo(request, parameter));
        return request;
    }

    /** Adds the options to a request without overwriting its existing fields. */
    public void addOptionsTo(CliRequestBuilder request) {
        arguments.keySet().stream().filter(CliParameter::isOption).forEach(option -> addTo(request, option));
    }

    /**
     * Encodes a parameter into the request, if it has a field name and a value. A name such as {@code retention.count}
     * denotes a field of a nested object.
     */
    private <T> void addTo(CliRequestBuilder request, CliParameter<T> parameter) {
        String field = parameter.field();
        Optional<T> value = field.isEmpty() ? Optional.empty() : find(parameter);
        if (value.isEmpty()) {
            return;
        }
        int dot = field.indexOf('.');
        CliRequestBuilder target = dot < 0 ? request : request.object(field.substring(0, dot));
        for (CliArgumentPrefix prefix : command.prefixes()) {
            if (prefix.argument().equals(parameter) && has(prefix.flag())) {
                // The request keeps the first value of a field.
                target.text(field, prefix.prefixed().apply((String) value.get()));
            }
        }
        if (parameter.type() == CliParameterType.CONTENT) {
            target.bytes(field, content((String) value.get()));
        } else {
            parameter.type().encoder.add(target, field.substring(dot + 1), value.get());
        }
    }

    /**
     * Resolves an argument to bytes: {@code -} reads standard input, {@code @FILE} reads a file, and other text is
     * taken literally. With {@code --base64}, the result is decoded.
     */
    public byte[] content(String argument) {
        return isPresent(spec.findOption("--base64"))
                ? CliValueReader.readBase64(argument, context.in())
                : CliValueReader.read(argument, context.in());
    }

    /** A client whose calls have the time limit of {@code --deadline}. */
    public SynapClient client() {
        Duration waiting = find(WAIT).orElse(Duration.ZERO);
        return context.clientCache()
                .clientFor(servers(), tls(), credentials(), deadline().plus(waiting));
    }

    /** Sends a command with the fields of the parameters, and returns the result. */
    public Value call(String name) {
        return call(name, request());
    }

    /**
     * Sends a command with the given fields, and waits for the result. Commands that concern only the contacted node
     * use HTTP; all others use the client's WebSocket.
     */
    public Value call(String name, CliRequestBuilder request) {
        return CliHttpClient.callIfNodeLocal(this, name, request.scalars())
                .orElseGet(() -> await(client().command(name, request.build())));
    }

    /**
     * Sends a slow command, and waits for the result. The given time limit applies unless {@code --deadline} is set.
     */
    public Value callWithin(Duration defaultTime, String name, CliRequestBuilder request) {
        return await(client().within(deadlineOr(defaultTime)).command(name, request.build()));
    }

    public static <T> T await(CompletionStage<T> stage) {
        return Caller.await(stage);
    }

    /** The command line of the whole program. */
    public CommandLine root() {
        return spec.root().commandLine();
    }

    /** Creates a usage error, for example for conflicting options. */
    public ParameterException usageError(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
