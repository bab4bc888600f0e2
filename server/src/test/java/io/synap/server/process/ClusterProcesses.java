package io.synap.server.process;

import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of three servers, each in a process of its own. Further ones can join. Thread-safe, but each member is started and
 * stopped by one thread.
 */
public final class ClusterProcesses implements AutoCloseable {
    public static final int COUNT = 3;

    /** Matches the roles of the members that vote. */
    public static final String VOTING_ROLES = "leader|voter";

    private static final int COUNT_MAX = 6;
    private static final int ROLE_MILLIS_MAX = 1_000;

    /** Whether all members run the grid, which their faults then stop, split and merge. */
    private static final boolean GRID = Boolean.getBoolean("synap.grid");

    /** The groups that run; they share one grid. */
    private static final CopyOnWriteArrayList<ClusterProcesses> RUNNING = new CopyOnWriteArrayList<>();

    private final Path folder;
    private final @Nullable NetworkNamespaces hosts;
    private final List<Integer> ports;
    private final List<String> settings;
    private final AtomicReferenceArray<@Nullable ServerProcess> members = new AtomicReferenceArray<>(COUNT_MAX);

    /** Members that reach each other by loopback. */
    public ClusterProcesses(Path folder, String... settings) throws IOException {
        this(folder, null, freePorts(), settings);
        startAll();
    }

    /** @param ports the ports for Raft, for replication and for the grid */
    private ClusterProcesses(Path folder, @Nullable NetworkNamespaces hosts, List<Integer> ports, String... settings) {
        this.folder = folder;
        this.hosts = hosts;
        this.ports = new CopyOnWriteArrayList<>(ports);
        this.settings = List.of(settings);
    }

    /** As the constructor, but the test starts the members. */
    public static ClusterProcesses unstarted(Path folder) {
        return new ClusterProcesses(folder, null, freePorts());
    }

    /** Members with a host each, which show each other their certificates; by loopback without hosts. */
    public static ClusterProcesses on(@Nullable NetworkNamespaces hosts, Path folder, String... settings)
            throws Exception {
        if (hosts == null) {
            return new ClusterProcesses(folder, settings);
        }
        TestCertificateAuthority authority = new TestCertificateAuthority(folder);
        for (int i = 0; i < COUNT; i++) {
            authority.issue("n" + i, Duration.ofDays(1), hosts.address(i));
        }
        Files.writeString(folder.resolve("secret"), "a secret of the members");
        ClusterProcesses members = new ClusterProcesses(folder, hosts, freePorts(), settings);
        members.startAll();
        return members;
    }

    private static List<Integer> freePorts() {
        return Stream.generate(TestPorts::free).limit(3 * COUNT_MAX).toList();
    }

    public String address(int member) {
        NetworkNamespaces own = hosts;
        return own == null ? "127.0.0.1" : own.address(member);
    }

    public void startAll() {
        IntStream.range(0, COUNT).parallel().forEach(this::start);
    }

    /** Starts a member. It knows the first three, and those before it. */
    public void start(int member) {
        start(member, List.of());
    }

    /** Starts a member with further settings, which replace the usual ones. */
    public void start(int member, String... more) {
        start(member, List.of(), more);
    }

    /** Starts a member that has run before, on the same ports for clients. */
    public void startAgain(int member) {
        start(
                member,
                "http.port=" + get(member).httpPort(),
                "resp.port=" + get(member).respPort());
    }

    /** A member as {@code cluster.nodes} names it. */
    public String node(int member) {
        return "n" + member + "@" + address(member) + ":" + ports.get(member);
    }

    /** @param before what comes before the command of the server */
    public void start(int member, List<String> before, String... more) {
        List<String> all = new ArrayList<>(settings);
        String nodes = IntStream.range(0, Math.max(COUNT, member + 1))
                .mapToObj(this::node)
                .collect(Collectors.joining(",", "[", "]"));
        all.addAll(List.of(
                "cluster.enabled=true",
                "cluster.nodes=" + nodes,
                "cluster.node=n" + member,
                "replication.port=" + ports.get(COUNT_MAX + member)));
        if (GRID || settings.contains("grid.enabled=true")) {
            all.addAll(gridSettings(member));
        }
        NetworkNamespaces own = hosts;
        if (own != null) {
            for (String listener : List.of("http", "resp", "replication", "cluster")) {
                all.add(listener + ".host=" + address(member));
            }
            all.addAll(List.of(
                    "auth.enabled=false",
                    "replication.secret_file=" + folder.resolve("secret"),
                    "tls.replication=true",
                    "tls.certificate=" + data(member) + ".crt",
                    "tls.key=" + data(member) + ".key",
                    "tls.primary_ca=" + folder.resolve("ca.crt")));
        }
        all.addAll(List.of(more));
        List<String> command = new ArrayList<>(own == null ? List.of() : own.on(member));
        command.addAll(before);
        members.set(member, ServerProcess.start(command, data(member), all.toArray(String[]::new)));
    }

    private List<String> gridSettings(int member) {
        List<String> all = new ArrayList<>(
                List.of("grid.host=" + address(member), "grid.port=" + gridPort(member), "grid.bus_port=0"));
        if (!settings.contains("grid.enabled=true")) {
            RUNNING.addIfAbsent(this);
            List<String> seeds = RUNNING.stream()
                    .flatMap(group -> IntStream.range(0, COUNT)
                            .mapToObj(each -> group.address(each) + ":" + group.gridPort(each)))
                    .toList();
            all.addAll(List.of("grid.enabled=true", "grid.seeds=" + seeds));
        }
        return all;
    }

    private int gridPort(int member) {
        return ports.get(2 * COUNT_MAX + member);
    }

    /** Starts the members that have ended, and waits until all follow one of them. */
    public void startMissing() {
        for (int i = 0; i < COUNT; i++) {
            if (!get(i).process().isAlive()) {
                start(i);
            }
        }
        String start = Long.toString(System.nanoTime());
        write("start", start);
        awaitOnAll("start", start);
    }

    /** How many members there are, or were. */
    public int started() {
        return (int) IntStream.range(0, COUNT_MAX)
                .filter(each -> members.get(each) != null)
                .count();
    }

    public Path data(int member) {
        return folder.resolve("n" + member);
    }

    /** Deletes the data of a member that does not run. */
    public void wipe(int member) throws IOException {
        try (Stream<Path> files = Files.walk(data(member))) {
            for (Path each : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        }
    }

    /** From its next start on, a member has another port for the others. */
    public void move(int member) throws IOException {
        ports.set(member, TestPorts.free());
    }

    /** Changes a bit of the first file of a member that does not run, among those with such a name. */
    public void damage(int member, String prefix, int at) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file(member, prefix, at), "rw")) {
            open.seek(at);
            int present = open.read();
            open.seek(at);
            open.write(present ^ 1);
        }
    }

    /** The first file of a member that has this prefix and contains this position. */
    public File file(int member, String prefix, int at) throws IOException {
        try (Stream<Path> files = Files.walk(data(member))) {
            return files.filter(each -> each.getFileName().toString().startsWith(prefix))
                    .filter(each -> !each.toString().contains("damaged-")
                            && !each.toString().contains("replaced")
                            && !each.startsWith(data(member).resolve("undo")))
                    // The first segment of a member that has copied the data can be almost empty.
                    .filter(each -> each.toFile().length() > at)
                    .min(Comparator.naturalOrder())
                    .orElseThrow()
                    .toFile();
        }
    }

    /** Waits until all members vote and answer. */
    public void awaitVoters() {
        // One that has lost its data is listed until it is removed, but does not answer reads before it was added
        // again.
        startMissing();
        Eventually.untilAskingRarely(
                () -> answering(awaitLeader(), VOTING_ROLES).size() == COUNT);
    }

    public ServerProcess get(int member) {
        ServerProcess process = members.get(member);
        if (process == null) {
            throw new IllegalStateException("n" + member + " was not started");
        }
        return process;
    }

    /** @param replyMillisMax after which a reply is given up; 0 for never */
    public RespClient connect(int member, int replyMillisMax) throws IOException {
        return new RespClient(address(member), get(member).respPort(), replyMillisMax);
    }

    /** The reply of a member; null if it does not answer. The leader answers for it, if it can. */
    public @Nullable Object call(int member, String... command) {
        return call(member, false, command);
    }

    /** The reply to a command that reads what the member itself has; null if it does not answer. */
    public @Nullable Object callItself(int member, String... command) {
        return call(member, true, command);
    }

    private @Nullable Object call(int member, boolean itself, String... command) {
        try (RespClient client = connect(member, 0)) {
            if (itself) {
                client.call("READONLY");
            }
            return client.call(command);
        } catch (IOException e) {
            return null;
        }
    }

    /** Sends an HTTP request to a member; returns the status and the body. */
    public String http(int member, String method, String path, String body) {
        return http(method, uri(member, path), body);
    }

    /** Whether a member passes its readiness probe. */
    public boolean isReady(int member) {
        return http("GET", uri(member, "").resolve("/health/ready"), "").startsWith("200 ");
    }

    private static String http(String method, URI uri, String body) {
        TestRequest request =
                TestRequest.to(uri).timeout(Duration.ofSeconds(20)).asJson().method(method, body);
        try (TestHttpClient client = TestHttpClient.offeringHttp2()) {
            HttpResponse<String> reply = client.send(request);
            return reply.statusCode() + " " + reply.body();
        } catch (IOException e) {
            return "";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** A GET request that is not sent yet. The timeout applies to each read, so it suits an event stream. */
    public HttpURLConnection request(int member, String path, int silenceMillisMax) throws IOException {
        HttpURLConnection request =
                (HttpURLConnection) uri(member, path).toURL().openConnection(Proxy.NO_PROXY);
        request.setRequestProperty("Accept", "*/*");
        request.setConnectTimeout(silenceMillisMax);
        request.setReadTimeout(silenceMillisMax);
        return request;
    }

    private URI uri(int member, String path) {
        return URI.create("http://" + address(member) + ":" + get(member).httpPort() + "/api/v1" + path);
    }

    /** Repeats a command that creates something until it exists. A busy machine can cause an election at any time. */
    public void create(int member, String... command) {
        Eventually.untilAskingRarely(() -> {
            Object reply = call(member, command);
            return "OK".equals(reply) || String.valueOf(reply).contains("exists");
        });
    }

    /** What a member says about the cluster. */
    public String status(int member) {
        return http(member, "GET", "/cluster", "");
    }

    /** Returns the members that a member shows as answering, in a role such as {@link #VOTING_ROLES}. */
    public List<Integer> answering(int byMember, String role) {
        return Pattern.compile("\"name\":\"n(\\d)\"[^}]*\"role\":\"(" + role + ")\",\"answers\":true")
                .matcher(status(byMember))
                .results()
                .map(each -> Integer.parseInt(each.group(1)))
                .toList();
    }

    /** Waits until a member shows another one as {@link #answering}. */
    public void awaitShown(int byMember, int member, String role) {
        Eventually.untilAskingRarely(() -> answering(byMember, role).contains(member));
    }

    /** Waits until a member has logged a text since its process was started. */
    public void awaitLog(int member, String text) {
        try {
            Eventually.untilAskingRarely(() -> get(member).log().contains(text));
        } catch (AssertionError e) {
            StringBuilder logs = new StringBuilder();
            for (int i = 0; i < COUNT_MAX; i++) {
                ServerProcess process = members.get(i);
                if (process != null) {
                    logs.append("\nthe log of n").append(i).append(":\n").append(process.log());
                }
            }
            throw new AssertionError("n" + member + " has not logged '" + text + "'" + logs, e);
        }
    }

    /** Waits until a member says that it leads. */
    public int awaitLeader() {
        return awaitLeader(member -> connect(member, ROLE_MILLIS_MAX));
    }

    /** Opens a connection to a member, for example with TLS. */
    public interface Connector {
        RespClient connect(int member) throws IOException;
    }

    /** As {@link #awaitLeader()}, on the connections of {@code connector}. */
    public int awaitLeader(Connector connector) {
        int[] leader = {-1};
        try {
            Eventually.untilAskingRarely(() -> {
                leader[0] = leader(connector);
                return leader[0] >= 0;
            });
        } catch (AssertionError e) {
            throw new AssertionError("no member leads" + logs(), e);
        }
        return leader[0];
    }

    /** The logs of the first three members, for a failure message. */
    public String logs() {
        return IntStream.range(0, COUNT)
                .mapToObj(i -> "\nn" + i + ", " + get(i).process() + ":\n" + get(i).log())
                .collect(Collectors.joining());
    }

    private static int leader(Connector connector) {
        for (int i = 0; i < COUNT; i++) {
            try (RespClient client = connector.connect(i)) {
                if (leads(client.call("ROLE"))) {
                    return i;
                }
            } catch (IOException e) {
                // It is not asked again.
            }
        }
        return -1;
    }

    /** Whether a reply to ROLE is that of a leader. */
    public static boolean leads(@Nullable Object reply) {
        return reply instanceof List<?> role && "master".equals(role.getFirst());
    }

    /** Writes at the leader, which is not the paused member; returns its number. */
    public int write(String key, String value, int paused) {
        int[] leader = {-1};
        Eventually.untilAskingRarely(() -> {
            for (int i = 0; i < COUNT && leader[0] < 0; i++) {
                if (i != paused
                        && get(i).process().isAlive()
                        && leads(call(i, "ROLE"))
                        && "OK".equals(call(i, "SET", key, value))) {
                    leader[0] = i;
                }
            }
            return leader[0] >= 0;
        });
        return leader[0];
    }

    public int write(String key, String value) {
        return write(key, value, -1);
    }

    /** Writes until the leader has purged entries that a stopped member needs. */
    public void purgeRaftLog() {
        String large = "x".repeat(2 << 20);
        int leader = write("b", "0");
        Path entries = data(leader).resolve("consensus");
        // Each term starts a segment, so the stopped member can have all entries of the earlier segments.
        long needed = segmentStarts(entries).max().orElseThrow();
        Eventually.until(() -> {
            for (int i = 0; i < 10; i++) {
                write("large", large);
            }
            return segmentStarts(entries).min().orElseThrow() > needed;
        });
    }

    /** The first index of each segment of a Raft log. */
    private static LongStream segmentStarts(Path entries) {
        return Stream.of(entries.toFile().listFiles())
                .flatMap(group ->
                        Stream.of(group.toPath().resolve("current").toFile().list()))
                .filter(name -> name.startsWith("log_"))
                .mapToLong(name -> Long.parseLong(name.replaceAll("^\\D+|-.*", "")));
    }

    /** Waits until each member has a value. Fails at once if any member has exited. */
    public void awaitOnAll(String key, String value) {
        for (int i = 0; i < COUNT; i++) {
            int member = i;
            try {
                Eventually.untilAskingRarely(() -> {
                    ensureAllRun();
                    return value.equals(callItself(member, "GET", key));
                });
            } catch (AssertionError e) {
                String answer = "n" + member + " answers " + callItself(member, "GET", key);
                throw new AssertionError(answer + logs() + threadDumps(), e);
            }
        }
    }

    private String threadDumps() {
        return IntStream.range(0, COUNT)
                .mapToObj(i -> "\nthreads of n" + i + ":\n" + get(i).threadDump())
                .collect(Collectors.joining());
    }

    private void ensureAllRun() {
        for (int i = 0; i < COUNT; i++) {
            Process process = get(i).process();
            if (!process.isAlive()) {
                throw new IllegalStateException("n" + i + " has exited with code " + process.exitValue() + logs());
            }
        }
    }

    @Override
    public void close() {
        RUNNING.remove(this);
        for (int i = 0; i < COUNT_MAX; i++) {
            ServerProcess each = members.get(i);
            if (each != null) {
                each.close();
            }
        }
    }
}
