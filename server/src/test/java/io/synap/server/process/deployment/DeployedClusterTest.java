package io.synap.server.process.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.testkit.MockHttpServer;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;

/**
 * The clusters that the folder {@code docker} describes, with a process instead of each container. They have the same commands,
 * environment and probes; only addresses and folders differ. A hosts file replaces DNS, and a mock the Kubernetes API.
 */
@Tag("nightly")
@Timeout(300)
class DeployedClusterTest {
    private static final Path DOCKER = Path.of("..", "docker");
    private static final String KEY = "0123456789abcdef";
    private static final int COUNT = 3;
    private static final String SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";
    private static final Pattern REFERENCE = Pattern.compile("\\$\\((\\w+)\\)");

    private final TestHttpClient client = TestHttpClient.offeringHttp2();
    private final List<Process> members = new ArrayList<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path folder;

    private @Nullable MockHttpServer kubernetes;

    /**
     * @param hosts the host name of each node
     * @param certified the names in their certificate
     */
    private void install(List<String> hosts, List<String> certified) throws Exception {
        StringBuilder names = new StringBuilder("127.0.0.1 localhost\n");
        for (int i = 0; i < hosts.size(); i++) {
            names.append("%s %s grid%d\n".formatted(address(i), hosts.get(i), i + 1));
        }
        Files.writeString(folder.resolve("hosts"), names);
        LauncherInstallation.packaged(folder.resolve("synap"));
        // Each member is at another step of a renewal that begins with a self-signed certificate.
        String renewal = """
            mkdir tls
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=synap \
            -addext subjectAltName=DNS:$1 -keyout tls/tls.key -out tls/tls.crt
            printf %s "$(cat tls/tls.crt)" >tls/ca.crt # without the last newline
            for member in 0 1 2; do "$0" tls "$@"; cp -r tls tls$member; done
            """;
        String script = DOCKER.resolve("certificate").toAbsolutePath().toString();
        List<String> command = new ArrayList<>(List.of("bash", "-ec", renewal, script));
        command.addAll(certified);
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    @AfterEach
    void stop() {
        members.forEach(Process::destroyForcibly);
        members.forEach(each -> each.onExit().join());
        if (kubernetes != null) {
            kubernetes.close();
        }
    }

    /** An address of this machine, so that all members can have the ports of their containers. */
    private static String address(int member) {
        long process = ProcessHandle.current().pid();
        return "127.%d.%d.%d".formatted(1 + process / 250 % 250, process % 250, member + 1);
    }

    @Test
    void statefulSetPodsFormAClusterAndAnAddedPodDiscoversIt() throws Exception {
        Map<?, ?> set = manifest("group/group.yaml", "StatefulSet");
        Map<?, ?> container =
                map(list(at(set, "spec", "template", "spec", "containers")).getFirst());
        assertThat(at(set, "spec", "replicas")).isEqualTo(COUNT);
        List<String> pods = Stream.of(0, 1, 2, 3)
                .map(each -> at(set, "metadata", "name") + "-" + each)
                .toList();
        List<String> hosts = pods.stream()
                .map(each -> each + "." + at(set, "spec", "serviceName"))
                .toList();
        install(hosts, List.of("*.synap-members"));
        Map<String, String> api = mockKubernetesApi();
        for (int i = 0; i < COUNT; i++) {
            int member = i;
            start(i, list(at(container, "args")), environment(set, pods.get(i), i, api));
            Eventually.until(() -> probe(container, "startupProbe", member) == 200);
            if (i == 0) {
                assertThat(probe(container, "readinessProbe", i)).isEqualTo(503);
            }
        }
        for (int i = 0; i < COUNT; i++) {
            int member = i;
            Eventually.until(() -> probe(container, "readinessProbe", member) == 200);
            assertThat(probe(container, "livenessProbe", i)).isEqualTo(200);
        }
        assertThatItKeepsWrites();
        for (String service : List.of("synap", "synap-members", "synap-0.synap-members")) {
            for (String domain : List.of("", ".default", ".default.svc", ".default.svc.cluster.local")) {
                assertThat(answerForHost(service + domain)).as(service + domain).startsWith("HTTP/1.0 200");
            }
        }
        assertThat(answerForHost("synap.example")).startsWith("HTTP/1.0 403");

        start(COUNT, list(at(container, "args")), environment(set, pods.get(COUNT), COUNT, api));
        Eventually.untilAskingRarely(() -> body(0, "cluster").contains(hosts.get(COUNT) + ":15700"));
        Eventually.until(() -> probe(container, "readinessProbe", COUNT) == 200);
        Eventually.until(() -> send(greeting(COUNT)) == 200);
        assertThat(Files.readAllLines(folder.resolve(COUNT + ".log")))
                .as("a node that discovers its group writes no gRPC lines between its JSON lines")
                .noneMatch(line -> line.startsWith("INFO: "));
    }

    /**
     * Mocks a Kubernetes API that lists the first three pods and denies everything that the Role does not grant.
     * Returns the environment variables that point to it.
     */
    private Map<String, String> mockKubernetesApi() throws IOException {
        assertThat(list(at(manifest("access.yaml", "Role"), "rules")))
                .isEqualTo(List.of(Map.of(
                        "apiGroups", List.of("discovery.k8s.io"),
                        "resources", List.of("endpointslices"),
                        "verbs", List.of("list"))));
        String endpoints = IntStream.range(0, COUNT)
                .mapToObj(pod -> "{\"addresses\":[\"%s\"],\"conditions\":{\"ready\":true}}".formatted(address(pod)))
                .collect(Collectors.joining(","));
        byte[] slices = "{\"items\":[{\"endpoints\":[%s],\"ports\":[{\"name\":\"http\",\"port\":15500}]}]}"
                .formatted(endpoints)
                .getBytes(StandardCharsets.UTF_8);
        MockHttpServer server = new MockHttpServer(exchange -> {
            try (exchange) {
                if (exchange.getRequestURI().getPath().equals(SLICES)) {
                    exchange.sendResponseHeaders(200, slices.length);
                    exchange.getResponseBody().write(slices);
                } else {
                    exchange.sendResponseHeaders(403, -1);
                }
            }
        });
        kubernetes = server;
        Files.writeString(folder.resolve("token"), KEY);
        Files.copy(folder.resolve("tls/issuer.crt"), folder.resolve("ca.crt"));
        return Map.of(
                "SYNAP_GRID_KUBERNETES_API", server.url(), "SYNAP_GRID_KUBERNETES_ACCOUNT_DIR", folder.toString());
    }

    private static String answerForHost(String host) throws IOException {
        try (Socket socket = new Socket(address(0), 15_500)) {
            String request =
                    "GET /info HTTP/1.0\r\nHost: %s:15500\r\nAuthorization: Bearer %s\r\n\r\n".formatted(host, KEY);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static Map<String, String> environment(Map<?, ?> set, String pod, int member, Map<String, String> more)
            throws IOException {
        Map<?, ?> template = map(at(set, "spec", "template"));
        Map<?, ?> container = map(list(at(template, "spec", "containers")).getFirst());
        Map<String, String> environment = new HashMap<>(more);
        Map<String, String> fields = Map.ofEntries(
                Map.entry("metadata.name", pod),
                Map.entry("metadata.namespace", "default"),
                Map.entry("metadata.labels['group']", (String) at(template, "metadata", "labels", "group")),
                Map.entry("status.podIP", address(member)));
        for (Object each : list(at(container, "env"))) {
            Map<?, ?> variable = map(each);
            environment.put(
                    (String) variable.get("name"),
                    variable.get("value") instanceof String value
                            ? REFERENCE.matcher(value).replaceAll(name -> environment.get(name.group(1)))
                            : fields.get((String) at(variable, "valueFrom", "fieldRef", "fieldPath")));
        }
        // The variables of the secret are those of this file.
        for (String each : Files.readAllLines(DOCKER.resolve("kubernetes/.env.example"))) {
            if (each.endsWith("=")) {
                environment.put(each.substring(0, each.length() - 1), KEY);
            }
        }
        return environment;
    }

    @Test
    void dockerComposeServicesFormAClusterThatCanGrowByASecondShardGroup() throws Exception {
        Map<?, ?> services = map(at(yaml().load(Files.readString(DOCKER.resolve("compose.cluster.yaml"))), "services"));
        List<String> hosts = List.of("synap1", "synap2", "synap3", "synap4", "synap5", "synap6", "synap7");
        install(hosts, hosts);
        for (int i = 0; i < COUNT; i++) {
            startContainer(services, i);
        }
        assertThatItKeepsWrites();

        for (int i = COUNT; i < hosts.size(); i++) {
            startContainer(services, i);
        }
        Eventually.untilAskingRarely(() -> body(0, "cluster").contains("\"spare\""));
        Eventually.untilAskingRarely(() -> body(0, "cluster/groups").contains("n7@synap7:15700"));
        Eventually.untilAskingRarely(() -> body(0, "cluster/rebalance").contains("\"done\""));
        for (int i = 0; i < hosts.size(); i++) {
            int member = i;
            Eventually.until(() -> send(greeting(member)) == 200);
        }
    }

    private void startContainer(Map<?, ?> services, int member) throws IOException {
        Map<String, String> environment = new HashMap<>();
        map(at(services, "synap" + (member + 1), "environment"))
                .forEach((variable, value) ->
                        environment.put((String) variable, ((String) value).replaceAll("\\$\\{.*}", KEY)));
        // The server refuses a loopback address for Raft beside a host name for the grid.
        environment.replace("SYNAP_CLUSTER_HOST", "0.0.0.0", "synap" + (member + 1));
        start(member, List.of("server"), environment);
    }

    /** Returns an empty body while the port is closed, as it is when a leader steps down and reloads its data. */
    private String body(int member, String path) {
        TestRequest request = TestRequest.to("http://" + address(member) + ":15500/api/v1/" + path)
                .bearer(KEY);
        return exchange(request).map(HttpResponse::body).orElse("");
    }

    private void assertThatItKeepsWrites() {
        Eventually.until(() -> Stream.of(0, 1, 2).anyMatch(each -> put(each) == 201));
        for (int i = 0; i < COUNT; i++) {
            int member = i;
            Eventually.until(() -> send(greeting(member)) == 200);
        }
    }

    private int put(int member) {
        return send(greeting(member).put("written"));
    }

    private TestRequest greeting(int member) {
        return TestRequest.to("http://" + address(member) + ":15500/api/v1/kv/greeting")
                .bearer(KEY);
    }

    private int probe(Map<?, ?> container, String name, int member) {
        Object port = at(container, name, "httpGet", "port");
        Object number = list(at(container, "ports")).stream()
                .map(DeployedClusterTest::map)
                .filter(each -> port.equals(each.get("name")))
                .map(each -> each.get("containerPort"))
                .findFirst()
                .orElseThrow();
        return status(member, number, at(container, name, "httpGet", "path"));
    }

    private int status(int member, Object port, Object path) {
        return send(TestRequest.to("http://" + address(member) + ":" + port + path));
    }

    /** Returns the HTTP status, or 0 if there is no response. */
    private int send(TestRequest request) {
        return exchange(request).map(HttpResponse::statusCode).orElse(0);
    }

    private Optional<HttpResponse<String>> exchange(TestRequest request) {
        try {
            return Optional.of(client.send(request, BodyHandlers.ofString()));
        } catch (IOException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private void start(int member, List<?> arguments, Map<String, String> own) throws IOException {
        List<String> command = new ArrayList<>(
                List.of("bash", folder.resolve("synap/bin/synap").toString()));
        arguments.forEach(each -> command.add((String) each));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve(member + ".log").toFile());
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> name.startsWith("SYNAP_"));
        environment.put("JAVA_HOME", System.getProperty("java.home"));
        environment.put(
                "SYNAP_JAVA_OPTS",
                "-Xmx128m -XX:TieredStopAtLevel=1 -Dvertx.disableDnsResolver=true -Djdk.net.hosts.file=hosts");
        environment.putAll(imageEnvironment());
        environment.putAll(own);
        environment.replaceAll((name, value) -> name.startsWith("SYNAP_") ? here(value, member) : value);
        members.add(builder.start());
    }

    private String here(String value, int member) {
        return value.replace("0.0.0.0", address(member))
                .replace("/var/lib/synap", folder.resolve("data" + member).toString())
                .replace(
                        "/etc/synap/tls",
                        folder.resolve("tls" + Math.min(member, COUNT - 1)).toString());
    }

    private static Map<String, String> imageEnvironment() throws IOException {
        Map<String, String> environment = new HashMap<>();
        Matcher variable = Pattern.compile("(SYNAP_\\w+)=(\\S+)")
                .matcher(Files.readAllLines(DOCKER.resolve("Dockerfile")).stream()
                        .filter(each -> each.startsWith("ENV "))
                        .findFirst()
                        .orElseThrow());
        while (variable.find()) {
            environment.put(variable.group(1), variable.group(2));
        }
        return environment;
    }

    private static Map<?, ?> manifest(String file, String kind) throws IOException {
        String all = Files.readString(DOCKER.resolve("kubernetes").resolve(file));
        return StreamSupport.stream(yaml().loadAll(all).spliterator(), false)
                .map(DeployedClusterTest::map)
                .filter(each -> kind.equals(each.get("kind")))
                .findFirst()
                .orElseThrow();
    }

    private static Yaml yaml() {
        return new Yaml(new SafeConstructor(new LoaderOptions()));
    }

    private static Object at(Map<?, ?> from, String... path) {
        Object found = from;
        for (String each : path) {
            found = Objects.requireNonNull(map(found).get(each), each);
        }
        return found;
    }

    private static Map<?, ?> map(Object value) {
        return (Map<?, ?>) value;
    }

    private static List<?> list(Object value) {
        return (List<?>) value;
    }
}
