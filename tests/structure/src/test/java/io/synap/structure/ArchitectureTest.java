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
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.Timer;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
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
            "SlicedCommandProgress",
            "SlowCommandTimer",
            "SubcommandDispatcher",
            "SuspendedCommand");

    private static final DescribedPredicate<JavaClass> RESP_HANDLER_API = resideInAnyPackage(
                    "..resp.codec", "..resp.key", "..resp.stats")
            .or(describe(
                    "the classes for RESP handlers",
                    type -> RESP_HANDLER_CLASSES.contains(
                            type.getEnclosingClass().orElse(type).getSimpleName())));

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
        moduleSeesOnly("jobs", "extension", "client", "protocol", "logs");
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
        for (String layer :
                List.of("parse", "store", "mining", "ingest", "query", "analysis", "assistant", "export", "admin")) {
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
