package io.synap.structure;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.io.DataInput;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.Timer;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the allowed dependencies between modules and packages. ARCHITECTURE.md states the same rules in prose. */
@Tag("ci")
final class ArchitectureTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(location -> !location.contains("/raft/v1/")) // generated
            .importPackages("io.synap");

    /**
     * WebSockets, server-sent events and MCP are opened over HTTP, so they may depend on the HTTP package, but not the
     * reverse.
     */
    private static final List<String> TRANSPORTS = List.of("websocket", "sse", "mcp", "resp", "embedded");

    /** The server's top-level packages, from the lowest layer to the highest. Packages of one layer may import each other. */
    private static final List<List<String>> SERVER_LAYERS = List.of(
            List.of("config", "core"),
            List.of("cluster"),
            List.of("control"),
            List.of("transport"),
            List.of("data"),
            List.of("lifecycle"),
            List.of("cli"));

    /** The middleware runs in an application's own Vert.x instance. */
    private static final DescribedPredicate<JavaClass> VERTX_MIDDLEWARE =
            describe("the middleware for Vert.x", type -> type.getName().startsWith("io.synap.middleware.Vertx"));

    private static final Set<String> RESP_HANDLER_CLASSES = Set.of(
            "AtomicCommandExecutor",
            "BlockingCommand",
            "CrossSlotCheck",
            "RespCaller",
            "RespClientScope",
            "RespClientState",
            "RespCommandContext",
            "RespCommandEntry",
            "RespCommandHandler",
            "RespCommandTable",
            "RespConnection",
            "RespEventLoop",
            "RespPushBuffer",
            "RespSettings",
            "ResumableCommand",
            "SentinelSubscriptionPolicy",
            "SlicedCommandProgress",
            "SubcommandDispatcher",
            "SuspendedCommand");

    private static final DescribedPredicate<JavaClass> RESP_HANDLER_API = resideInAnyPackage(
                    "..resp.codec", "..resp.key", "..resp.stats")
            .or(describe(
                    "the classes for RESP handlers",
                    type -> RESP_HANDLER_CLASSES.contains(
                            type.getEnclosingClass().orElse(type).getSimpleName())));

    /** The cluster classes that use threads or clocks without the scheduler, each with its reason. */
    private static final Map<String, String> SCHEDULER_EXCEPTIONS = Map.ofEntries(
            Map.entry("EarlyElection", "it parks for computed delays, and takes a late tick for a process pause"),
            Map.entry("RaftLogAppender", "it times the RPCs of Ratis, on the clock of Ratis"),
            Map.entry("RaftTermGuard", "it waits on the RPC threads of Ratis"),
            Map.entry("InlineOrPoolExecutor", "it replaces the thread pool of gRPC, which is not simulated"),
            Map.entry("RaftWatermark", "its thread lives as long as the files of Ratis"),
            Map.entry("RaftStateMachine", "Ratis closes it, and must wait for its checkpoint thread"),
            Map.entry("RaftGroupClient", "the fan-out of one blocking call must also work during a shutdown"),
            Map.entry("RatisStorage", "it serves an offline command, which runs without a server"),
            Map.entry("ReplicationThread", "it is on the data path, and parks for the delay that each step returns"),
            Map.entry("ReplicaDataQuarantine", "it runs after a failed recovery, when no node exists"),
            Map.entry("SignedGrid", "the grid starts before the node and its scheduler exist"),
            Map.entry("SeedDiscovery", "Hazelcast calls it as a part of the grid"),
            Map.entry("RoomAuditLog", "its thread writes the last events during a shutdown"),
            Map.entry("CompletionEventPublisher", "its thread writes the last events during a shutdown"),
            Map.entry("ChangeFeed", "its thread tails the log, also on a single server"),
            Map.entry("ExtensionHost", "its thread stops the extensions during a shutdown"),
            Map.entry("PubSubShardGroupOutbox", "it compares the timestamps that publishers take without a node"),
            Map.entry("RemotePartitionReader", "its timer only releases cached events"),
            Map.entry("RemoteCommandServer", "the in-process client expects a deadline on the system clock"),
            Map.entry("PendingReply", "it times a request on the clock of its event loop"),
            Map.entry("RespClusterRoute", "it times a request on the clock of its event loop"),
            Map.entry("HttpVerticle", "it times connections on the clock of its event loop"),
            Map.entry("HttpAccessLogWriter", "its thread writes the last records during a shutdown"),
            Map.entry("RoomWiring", "it only passes the system clock to another class"),
            Map.entry("WebSocketCommandCall", "it times a request on the clock of its event loop"),
            Map.entry("WebSocketEndpoint", "it times connections on the clock of its event loop"));

    /** The features that choose an unknown outcome themselves, each with its reason. */
    private static final Map<String, String> OUTCOME_EXCEPTIONS = Map.of(
            "KeyspaceScatterGather", "a flush that arrives too late may follow an attempt that was in time",
            "TopicPartExecutor",
                    "the coordinator must restart a change whose copy is outdated, instead of retrying the RPC");

    private static final Set<String> CLUSTER_CONNECTIONS =
            Set.of("ShardGroupRpc", "ScatterRpc", "ScatterGather", "ShardGroupRpcClient", "MemberLink", "MemberLinks");

    @Test
    void architectureChecksCoverTheClassesOfEveryModule() {
        for (String module : List.of(
                "protocol",
                "engine",
                "replication",
                "client",
                "cli",
                "extension",
                "logs",
                "jobs",
                "monitoring",
                "alerting",
                "server",
                "middleware",
                "examples",
                "bench")) {
            assertThat(CLASSES.stream().map(JavaClass::getPackageName))
                    .as(module)
                    .anyMatch(name -> name.startsWith("io.synap." + module));
        }
    }

    @Test
    void protocolDependsOnNoOtherModule() {
        moduleSeesOnly("protocol");
    }

    @Test
    void engineAndReplicationAndClientModulesDependOnlyOnTheProtocolModule() {
        moduleSeesOnly("engine", "protocol");
        moduleSeesOnly("replication", "protocol");
        moduleSeesOnly("client", "protocol");
    }

    /** On the module path, a package of synap-protocol would hide the same package of synap-common. */
    @Test
    void protocolAndCommonShareNoPackage() {
        assertThat(packagesIn("protocol"))
                .containsExactlyInAnyOrder(
                        "io.synap.protocol.error", "io.synap.protocol.operation", "io.synap.protocol.wire")
                .doesNotContainAnyElementsOf(packagesIn("common"));
    }

    private static List<String> packagesIn(String module) {
        return new ClassFileImporter()
                .importPath("../../" + module + "/target/classes").stream()
                        .map(JavaClass::getPackageName)
                        .distinct()
                        .toList();
    }

    @Test
    void cliDependsOnlyOnClientAndProtocol() {
        moduleSeesOnly("cli", "client", "protocol");
    }

    @Test
    void theMiddlewareDependsOnNoOtherModule() {
        moduleSeesOnly("middleware");
    }

    @Test
    void examplesDependOnlyOnTheClient() {
        moduleSeesOnly("examples", "client");
    }

    @Test
    void eachExtensionModuleDependsOnlyOnItsAllowedModules() {
        moduleSeesOnly("extension", "client", "protocol");
        moduleSeesOnly("analysis");
        moduleSeesOnly("logs", "extension", "client", "protocol", "analysis");
        moduleSeesOnly("jobs", "extension", "client", "protocol");
        moduleSeesOnly("monitoring", "extension", "client", "protocol", "logs", "jobs");
        moduleSeesOnly("alerting", "extension", "client", "protocol", "logs", "monitoring");
    }

    @Test
    void serverImportsExtensionModulesOnlyInItsLifecycleAndCliPackages() {
        noClasses()
                .that()
                .resideInAPackage(packageOf("server"))
                .and()
                .resideOutsideOfPackages(packageOf("server.lifecycle"), packageOf("server.cli"))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        packageOf("logs"),
                        packageOf("analysis"),
                        packageOf("jobs"),
                        packageOf("monitoring"),
                        packageOf("alerting"))
                .check(CLASSES);
    }

    @Test
    void commandDeclarationsOfExtensionsDoNotDependOnTheirImplementations() {
        for (String extension : List.of("logs", "jobs", "monitoring", "alerting")) {
            moduleSeesOnly(extension + ".descriptor", "extension.command", "protocol", "logs.descriptor");
        }
    }

    @Test
    void logAnalysisLayersDependOnlyOnLowerLayers() {
        List<String> allowed =
                new ArrayList<>(List.of("extension", "client", "protocol", "analysis", "logs.descriptor"));
        for (String layer : List.of(
                "parse", "store", "mining", "ingest", "query", "analysis", "assistant", "export", "offline", "admin")) {
            moduleSeesOnly("logs." + layer, allowed.toArray(String[]::new));
            allowed.add("logs." + layer);
        }
    }

    @Test
    void benchHasNoDependentsAndDependsOnlyOnProtocolAndClient() {
        moduleSeesOnly("bench", "protocol", "client");
        noClasses()
                .that()
                .resideOutsideOfPackage("io.synap.bench..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.synap.bench..")
                .check(CLASSES);
    }

    @Test
    void onlyTheServerDependsOnVertxNettyAndHazelcast() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.synap.server..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.vertx..", "io.netty..", "com.hazelcast..")
                .because("ports are stated where they are needed and filled in by the server")
                .check(CLASSES.that(not(VERTX_MIDDLEWARE)));
    }

    @Test
    void onlyTheSocketPackageUsesVertxInternals() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.synap.server.core.socket")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.vertx..internal..", "io.vertx..impl..")
                .because("any Vert.x release may change them")
                .check(CLASSES.that(not(VERTX_MIDDLEWARE)));
    }

    @Test
    void transportsDependOnNoOtherTransportExceptHttp() {
        for (String transport : List.of("http", "websocket", "sse", "mcp", "resp", "embedded")) {
            noClasses()
                    .that()
                    .resideInAPackage("io.synap.server.transport." + transport + "..")
                    .should()
                    .dependOnClassesThat(resideInAnyPackage(TRANSPORTS.stream()
                            .filter(other -> !other.equals(transport))
                            .map(other -> "io.synap.server.transport." + other + "..")
                            .toArray(String[]::new)))
                    .because("what two transports share belongs to the commands behind them")
                    .check(CLASSES);
        }
    }

    @Test
    void serverLayersImportOnlyLowerLayers() {
        List<String> higherLayers = new ArrayList<>();
        for (List<String> layer : SERVER_LAYERS.reversed()) {
            List<String> packages =
                    layer.stream().map(name -> packageOf("server." + name)).toList();
            noClasses()
                    .that()
                    .resideInAnyPackage(packages.toArray(String[]::new))
                    .and()
                    .doNotHaveSimpleName("FastPath")
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(higherLayers.toArray(String[]::new))
                    .check(CLASSES);
            higherLayers.addAll(packages);
        }
    }

    @Test
    void dataTypePackagesUseTheTransportLayerOnlyForHttpAndRedisCommandHandling() {
        noClasses()
                .that()
                .resideInAPackage("io.synap.server.data..")
                .should()
                .dependOnClassesThat(resideInAnyPackage("io.synap.server.transport..")
                        .and(resideOutsideOfPackages("io.synap.server.transport.http.."))
                        .and(not(RESP_HANDLER_API)))
                .because("a family has HTTP routes and RESP handlers, and manages no connections")
                .check(CLASSES);
    }

    @Test
    void everyTopLevelServerPackageIsAssignedToAnArchitectureLayer() {
        assertThat(CLASSES.stream()
                        .map(JavaClass::getPackageName)
                        .filter(name -> name.startsWith("io.synap.server."))
                        .map(name -> name.split("\\.", -1)[3])
                        .distinct())
                .containsExactlyInAnyOrderElementsOf(
                        SERVER_LAYERS.stream().flatMap(List::stream).toList());
    }

    @Test
    void packagesHaveNoCyclicDependencies() {
        slices().assignedFrom(new PackageSlices()).should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void storageEngineUsesNoClocksOrRandomNumbersOrThreads() {
        noClasses()
                .that()
                .resideInAPackage("io.synap.engine..")
                .should()
                .accessTargetWhere(describe("a clock, chance, identity or a thread", ArchitectureTest::isIndeterminate))
                .orShould()
                .dependOnClassesThat(sourcesOfChanceOrConcurrency())
                .because("the same operations must give the same state on every copy, at every replay")
                .check(CLASSES);
    }

    /** Also fails for a listed exception that is no longer needed. */
    @Test
    void clusterCodeTakesThreadsSleepsAndClocksFromTheScheduler() {
        Stream<String> bypassing = CLASSES.stream()
                .filter(resideInAnyPackage(
                                packageOf("server.cluster"),
                                packageOf("server.core.topology"),
                                packageOf("replication.raft"))
                        .or(describe("use shard group RPCs or member links", ArchitectureTest::talksToOtherNodes)))
                .filter(type -> type.getAccessesFromSelf().stream().anyMatch(ArchitectureTest::bypassesScheduler))
                .map(ArchitectureTest::topLevelName)
                .distinct();
        assertThat(bypassing)
                .as("classes that bypass ClusterScheduler")
                .containsExactlyInAnyOrderElementsOf(SCHEDULER_EXCEPTIONS.keySet());
    }

    private static boolean talksToOtherNodes(JavaClass type) {
        return type.getDirectDependenciesFromSelf().stream()
                        .anyMatch(dependency -> CLUSTER_CONNECTIONS.contains(
                                dependency.getTargetClass().getSimpleName()))
                || type.getEnclosingClass()
                        .filter(ArchitectureTest::talksToOtherNodes)
                        .isPresent();
    }

    /** A feature throws the error that it met, and {@code RequestEffects} decides what the client is told. */
    @Test
    void featuresDoNotChooseAnUnknownOutcome() {
        Stream<String> choosing = CLASSES.stream()
                .filter(resideInAnyPackage(Stream.of(
                                "server.data",
                                "server.control",
                                "server.lifecycle.extension",
                                "extension",
                                "logs",
                                "jobs",
                                "monitoring",
                                "alerting")
                        .map(ArchitectureTest::packageOf)
                        .toArray(String[]::new)))
                .filter(type -> type.getFieldAccessesFromSelf().stream()
                        .anyMatch(access -> access.getTarget().getFullName().endsWith(".ErrorCode.LEADER_LOST")))
                .map(ArchitectureTest::topLevelName)
                .distinct();
        assertThat(choosing)
                .as("features that name LEADER_LOST")
                .containsExactlyInAnyOrderElementsOf(OUTCOME_EXCEPTIONS.keySet());
    }

    @Test
    void onlyCodecsReadTheBytesOfShardGroupRpcs() {
        DescribedPredicate<JavaClass> usesRpcs = describe(
                "call or handle shard group RPCs",
                type -> type.getDirectDependenciesFromSelf().stream()
                        .map(dependency -> dependency.getTargetClass().getSimpleName())
                        .anyMatch(Set.of("ShardGroupRpc", "ScatterRpc")::contains));
        noClasses()
                .that(usesRpcs.or(resideInAnyPackage(
                        packageOf("server.cluster.sharding"), packageOf("server.cluster.rebalance"))))
                .and(describe("are not codecs", type -> !topLevelName(type).matches(".*(Codec|Rpcs?)")))
                .should()
                .dependOnClassesThat(assignableTo(DataInput.class))
                .because("each RPC declares its wire format once, and callers and handlers see only records")
                .check(CLASSES);
    }

    /** Every package is a slice of its own, however deep it lies. */
    private static final class PackageSlices implements SliceAssignment {
        @Override
        public SliceIdentifier getIdentifierOf(JavaClass type) {
            return SliceIdentifier.of(type.getPackageName());
        }

        @Override
        public String getDescription() {
            return "every package";
        }
    }

    private static void moduleSeesOnly(String module, String... others) {
        List<String> allowed = new ArrayList<>(List.of(packageOf(module)));
        for (String other : others) {
            allowed.add(packageOf(other));
        }
        noClasses()
                .that()
                .resideInAPackage(packageOf(module))
                .should()
                .dependOnClassesThat(
                        resideInAnyPackage("io.synap..").and(resideOutsideOfPackages(allowed.toArray(String[]::new))))
                .allowEmptyShould(true)
                .check(CLASSES);
    }

    private static String packageOf(String module) {
        return "io.synap." + module + "..";
    }

    private static String topLevelName(JavaClass type) {
        return type.getEnclosingClass().map(ArchitectureTest::topLevelName).orElse(type.getSimpleName());
    }

    /** Timed waits for a future or a lock are allowed, as are the timers of an event loop. */
    private static boolean bypassesScheduler(JavaAccess<?> access) {
        String owner = access.getTargetOwner().getName();
        String name = access.getTarget().getName();
        String signature = access.getTarget().getFullName();
        return switch (owner) {
            case "java.lang.System" -> name.equals("nanoTime") || name.equals("currentTimeMillis");
            case "java.time.Clock" -> name.startsWith("system");
            case "java.lang.Thread" ->
                Set.of("<init>", "ofPlatform", "ofVirtual", "startVirtualThread", "sleep")
                        .contains(name);
            case "java.util.concurrent.TimeUnit" -> name.equals("sleep");
            case "java.util.concurrent.locks.LockSupport", "java.util.concurrent.ForkJoinPool", "java.util.Timer" ->
                true;
            // A pool is allowed if it is given a thread factory, which must be the scheduler's.
            case "java.util.concurrent.Executors" -> !signature.contains(".ThreadFactory");
            case "java.util.concurrent.ThreadPoolExecutor", "java.util.concurrent.ScheduledThreadPoolExecutor" ->
                name.equals("<init>") && !signature.contains(".ThreadFactory");
            case "java.util.concurrent.CompletableFuture", "java.util.concurrent.CompletionStage" ->
                name.equals("delayedExecutor") || (name.endsWith("Async") && !signature.contains(".Executor"));
            default -> owner.startsWith("java.time.") && signature.endsWith(".now()");
        };
    }

    /** Waiting for a lock is allowed: the operations of a shard are ordered by the lock, which knows its holder. */
    private static boolean isIndeterminate(JavaAccess<?> access) {
        String owner = access.getTargetOwner().getName();
        String name = access.getTarget().getName();
        return switch (owner) {
            case "java.lang.System" ->
                Set.of("currentTimeMillis", "nanoTime", "identityHashCode").contains(name);
            case "java.lang.Math", "java.lang.StrictMath" -> name.equals("random");
            case "java.lang.Thread" ->
                !name.equals("onSpinWait")
                        && !(access.getOriginOwner().getSimpleName().equals("ShardLock")
                                && Set.of("currentThread", "threadId").contains(name));
            case "java.util.UUID" -> name.equals("randomUUID");
            default -> owner.startsWith("java.time.") && name.equals("now");
        };
    }

    private static DescribedPredicate<JavaClass> sourcesOfChanceOrConcurrency() {
        return assignableTo(Random.class)
                .or(assignableTo(ThreadLocalRandom.class))
                .or(assignableTo(java.time.Clock.class))
                .or(assignableTo(Executor.class))
                .or(assignableTo(Timer.class))
                .or(assignableTo("java.util.random.RandomGenerator"))
                .as("clocks, random generators, timers or executors");
    }
}
