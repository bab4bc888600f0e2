package io.synap.server.process.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.process.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The launcher {@code synap}, installed in a folder of its own with the classes that are tested. */
@Tag("ci")
final class LauncherTest {
    @TempDir
    private Path folder;

    private Path installed = Path.of("");

    @BeforeEach
    void install() throws IOException {
        installed = LauncherInstallation.in(folder.resolve("Größe ☃"));
    }

    private String run(Map<String, String> environment, String... arguments) throws IOException, InterruptedException {
        return run(environment, installed.resolve("synap"), arguments);
    }

    private String run(Map<String, String> environment, Path script, String... arguments)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("bash", script.toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("LC_") || name.startsWith("LANG"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().putAll(environment);
        Process process = builder.start();
        process.getOutputStream().close();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return said + "[" + process.waitFor() + "]";
    }

    @Test
    @Tag("nightly")
    void nonAsciiArgumentsArePreservedWithoutALocale() throws Exception {
        Files.writeString(folder.resolve("Töne.yml"), "http.pört: 1");
        assertThat(run(Map.of("LC_ALL", "C"), "server", "--config", "Töne.yml"))
                .contains("Töne.yml:1:1: unknown setting 'http.pört'")
                .endsWith("[2]");
        assertThat(run(Map.of(), "kv", "get", "Grüße", "☃"))
                .contains("does not take '☃'")
                .endsWith("[2]");
    }

    @Test
    void nonUtf8ArgumentsAreRejected() throws Exception {
        Path script = folder.resolve("old.sh");
        Files.write(script, "exec bash \"$1\" kv get grün one".getBytes(StandardCharsets.ISO_8859_1));
        assertThat(run(Map.of(), script, installed.resolve("synap").toString()))
                .contains("'gr\ufffdn' is not UTF-8")
                .endsWith("[2]");
        assertThat(run(Map.of(), "kv", "get", "gr\ufffdn", "one")).contains("does not take 'one'");
    }

    @Test
    void symlinkedLauncherFindsItsInstallationAndConfig() throws Exception {
        Path packaged = LauncherInstallation.packaged(folder.resolve("Größe/synap 1"));
        Path link = Files.createSymbolicLink(folder.resolve("link"), packaged.resolve("bin/synap"));
        Files.writeString(packaged.resolve("config.yml"), "installed: 1");
        assertThat(run(Map.of(), link, "server"))
                .contains(packaged.resolve("config.yml") + ":1:1: unknown setting 'installed'")
                .endsWith("[2]");
        Files.writeString(folder.resolve("config.yml"), "local: 1");
        assertThat(run(Map.of(), link, "server")).contains("config.yml:1:1: unknown setting 'local'");
        assertThat(run(Map.of(), link, "build")).contains("only in a checkout").endsWith("[1]");
    }

    @Test
    @Tag("nightly")
    void launcherWorksWithCdpathSetButFailsWithAHintIfCopiedOutOfItsInstallation() throws Exception {
        Path relative = folder.relativize(installed.resolve("synap"));
        Path copy = Files.copy(installed.resolve("synap"), folder.resolve("copy"));

        assertThat(run(Map.of("CDPATH", "."), relative, "--version")).endsWith("[0]");
        assertThat(run(Map.of(), copy, "server"))
                .contains("make a symbolic link")
                .endsWith("[1]");
    }

    @Test
    @Tag("nightly")
    void backupCommandTakesTheServerAddressFromAnEnvironmentVariable() throws Exception {
        try (ServerProcess server = ServerProcess.start(folder.resolve("data"))) {
            Path backup = folder.resolve("backup");
            assertThat(run(Map.of("SYNAP_SERVER", "127.0.0.1:" + server.httpPort()), "backup", backup.toString()))
                    .endsWith("[0]");
            assertThat(backup.resolve("MANIFEST")).exists();
        }
    }

    /** Gives the launcher a machine of this size, and a Java that prints its arguments. */
    private void simulate(long megabytes, int cores) throws IOException {
        Path memory = Files.writeString(folder.resolve("meminfo"), "MemTotal: " + (megabytes << 10) + " kB\n");
        writeScript(folder.resolve("jdk/bin/java"), "echo \"$@\"");
        Files.writeString(folder.resolve("jdk/release"), "JAVA_VERSION=\"25\"\n");
        Path script = installed.resolve("synap");
        Files.writeString(
                script,
                Files.readString(script)
                        .replace("/proc/meminfo", memory.toString())
                        .replace(" nproc ", " echo " + cores + " ")
                        .replace("/sys/fs/cgroup", folder.resolve("groups").toString())
                        .replace(
                                "/proc/self/cgroup",
                                folder.resolve("membership").toString()));
    }

    @ParameterizedTest
    @CsvSource({
        "256, 32, 64, 32, Serial, 2",
        "512, 2, 128, 64, Serial,",
        "2048, 128, 256, 256, Serial, 16",
        "8192, 4, 512, 512, Serial,",
        "16384, 8, 1024, 1024, G1,",
        "131072, 1, 1024, 1024, Serial,",
        "131072, 64, 4096, 4096, G1,"
    })
    void jvmFlagsAreDerivedFromMemoryAndCores(
            long megabytes, int cores, int heap, int direct, String collector, Integer usedCores) throws Exception {
        simulate(megabytes, cores);
        assertThat(List.of(flagsIn("").split(" ", -1)))
                .contains(
                        "-Xmx" + heap + "m",
                        "-XX:MaxDirectMemorySize=" + direct + "m",
                        "-XX:+Use" + collector + "GC",
                        "-XX:-AOTAdapterCaching")
                .filteredOn(flag -> flag.contains("ActiveProcessorCount"))
                .isEqualTo(usedCores == null ? List.of() : List.of("-XX:ActiveProcessorCount=" + usedCores));
    }

    @Test
    void jvmStartupCacheForClusterModeIsIgnoredIfOutdatedOrInStandaloneMode() throws Exception {
        simulate(16_384, 2);
        String jdk = folder.resolve("jdk").toString();
        Map<String, String> plain = Map.of("JAVA_HOME", jdk, "SYNAP_AOT", "on");
        Map<String, String> member = Map.of("JAVA_HOME", jdk, "SYNAP_AOT", "on", "SYNAP_CLUSTER_ENABLED", "true");
        String name = "synap-cluster.aot";
        Path cache = Files.createFile(installed.resolve("server/target/" + name));
        Files.setLastModifiedTime(cache, FileTime.from(Instant.now().plusSeconds(60)));
        Files.writeString(cache.resolveSibling(name + ".jdk"), jdk + "\n");
        Files.writeString(
                folder.resolve("config.yml"), "cluster:\n  # enabled: true\n  node: a\nauth:\n  enabled: true\n");

        assertThat(run(plain, "server")).doesNotContain(name).endsWith("[0]");
        assertThat(run(member, "server", "--set=cluster.enabled=false")).doesNotContain(name);
        assertThat(run(member, "server")).contains(name, "-XX:Tier2ProfileDelayFactor=20");
        assertThat(run(plain, "cluster", "local")).contains(name);
        assertThat(run(plain, "server", "--set", "cluster.enabled=true")).contains(name);
        for (String settings : List.of(
                "cluster:\n  node: a\n\n# on\n  enabled: true", "cluster.enabled: true", "cluster: {enabled: true}")) {
            Files.writeString(folder.resolve("member.yml"), settings);
            assertThat(run(plain, "server", "--config", "member.yml"))
                    .as(settings)
                    .contains(name);
        }
        Files.setLastModifiedTime(cache, FileTime.fromMillis(0));
        assertThat(run(member, "server")).doesNotContain(name);
        assertThat(run(plain, "aot", "--clutser"))
                .contains("aot takes only --cluster")
                .endsWith("[1]");
    }

    @ParameterizedTest
    @CsvSource({"3, true, true", "4, true, false", "3, false, false"})
    void onlyAMemberWithFewCoresLowersThePriorityOfC2(int cores, String isMember, boolean lowers) throws Exception {
        simulate(16_384, cores);

        String flags =
                run(Map.of("JAVA_HOME", folder.resolve("jdk").toString(), "SYNAP_CLUSTER_ENABLED", isMember), "server");

        assertThat(flags.contains("-Dsynap.c2_nice=10")).as(flags).isEqualTo(lowers);
    }

    @Test
    void rebuildingTheJvmStartupCacheDeletesTheOutdatedCacheForClusterMode() throws Exception {
        simulate(16_384, 2);
        Files.copy(
                Path.of("../packaging/start-up-cache.sh"),
                Files.createDirectory(installed.resolve("packaging")).resolve("start-up-cache.sh"));
        Path cache = Files.createFile(installed.resolve("server/target/synap-cluster.aot"));

        String output = run(Map.of("JAVA_HOME", folder.resolve("jdk").toString(), "SYNAP_AOT", "on"), "aot");

        assertThat(cache).doesNotExist();
        assertThat(output).contains("no start-up cache could be made").endsWith("[1]");
    }

    @Test
    void aotStopsItsServerAndRemovesItsFolderWhenInterrupted() throws Exception {
        simulate(16_384, 2);
        // The first workload signals the shell that runs it.
        Files.writeString(
                Files.createDirectory(installed.resolve("packaging")).resolve("start-up-cache.sh"),
                Files.readString(Path.of("../packaging/start-up-cache.sh")) + "fill() { sh -c 'kill $PPID'; }\n");
        Files.writeString(
                folder.resolve("jdk/bin/java"), "#!/bin/sh\necho $$ >pid\necho ready http=:0 resp=:0\nexec sleep 20\n");
        Path temporary = Files.createDirectory(folder.resolve("temporary"));

        String output = run(
                Map.of(
                        "JAVA_HOME",
                        folder.resolve("jdk").toString(),
                        "SYNAP_AOT",
                        "on",
                        "TMPDIR",
                        temporary.toString()),
                "aot");

        assertThat(output).doesNotEndWith("[0]");
        assertThat(temporary).isEmptyDirectory();
        assertThat(ProcessHandle.of(
                        Long.parseLong(Files.readString(folder.resolve("pid")).strip())))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "16384, 8192, aot --cluster tries again",
        "1024, 8192, its training needs 1536 MB",
        "2048, 900, its training needs 1536 MB"
    })
    void aotAlsoTrainsClusterMembersButSucceedsWithoutTheirCacheUnlessItIsRequired(
            long megabytes, long available, String note) throws Exception {
        simulate(megabytes, 2);
        Path memory = Files.writeString(folder.resolve("available"), "MemAvailable:   " + (available << 10) + " kB\n");
        // The simulated JVM exits at once, so the first step is skipped and the trial cluster fails.
        Files.writeString(
                Files.createDirectory(installed.resolve("packaging")).resolve("start-up-cache.sh"),
                Files.readString(Path.of("../packaging/start-up-cache.sh")).replace("/proc/meminfo", memory.toString())
                        + "make_server_and_command_caches() { :; }\n");

        assertThat(run(Map.of("JAVA_HOME", folder.resolve("jdk").toString(), "SYNAP_AOT", "on"), "aot"))
                .contains(note)
                .endsWith("[0]");
        assertThat(run(Map.of("JAVA_HOME", folder.resolve("jdk").toString(), "SYNAP_AOT", "required"), "aot"))
                .contains("a start-up cache is missing")
                .endsWith("[1]");
    }

    @ParameterizedTest
    @CsvSource({
        "2, cluster local, true",
        "2, demo --cluster, true",
        "4, cluster local, false",
        "2, demo, false",
        "2, server --set=cluster.enabled=true, false"
    })
    void onlyLocalClustersOnFewCoresRunWithoutC2(int cores, String command, boolean withoutC2) throws Exception {
        simulate(16_384, cores);

        String flags = run(
                Map.of("JAVA_HOME", folder.resolve("jdk").toString(), "SYNAP_JAVA_OPTS", ""), command.split(" ", -1));

        assertThat(flags.contains("-XX:TieredStopAtLevel=1")).as(flags).isEqualTo(withoutC2);
    }

    @ParameterizedTest
    @CsvSource({
        "small.log -o json, true",
        "small.log large.log, false",
        "small.log --baseline=large.log, false",
        "., false",
        "- --baseline small.log, false",
        "-q, false"
    })
    void onlyAnAnalysisOfSmallFilesRunsWithoutC2(String arguments, boolean withoutC2) throws Exception {
        simulate(16_384, 2);
        // Random bytes take their space on a compressing file system too.
        byte[] large = new byte[3 << 20];
        new Random(1).nextBytes(large);
        Files.write(folder.resolve("large.log"), large);
        Files.writeString(folder.resolve("small.log"), "started\n");

        String flags = run(
                Map.of("JAVA_HOME", folder.resolve("jdk").toString(), "SYNAP_JAVA_OPTS", ""),
                ("logs analyze " + arguments).split(" ", -1));

        assertThat(flags.contains("-XX:TieredStopAtLevel=1")).as(flags).isEqualTo(withoutC2);
    }

    @Test
    void cgroupCpuQuotaLimitsTheCoresUsedForHeapSizing() throws Exception {
        simulate(32_768, 64);
        Path group = Files.createDirectories(folder.resolve("groups/cpu"));
        Files.writeString(group.resolveSibling("cpu.max"), "250000 100000\n");
        assertThat(flagsIn("0::/\n")).contains("-Xmx384m");
        Files.writeString(group.resolve("cpu.cfs_quota_us"), "200000\n");
        Files.writeString(group.resolve("cpu.cfs_period_us"), "50000\n");
        assertThat(flagsIn("1:cpu,cpuacct:/\n")).contains("-Xmx512m");
    }

    @Test
    @Tag("nightly")
    void garbageCollectorInJavaToolOptionsOverridesTheDefault() throws Exception {
        assertThat(run(Map.of("JAVA_TOOL_OPTIONS", "-XX:+UseParallelGC"), "--version"))
                .endsWith("[0]");
    }

    @Test
    void heapAndDirectMemoryFitTheCgroupMemoryLimit() throws Exception {
        simulate(16_384, 2);
        Path groups = Files.createDirectories(folder.resolve("groups/above/ours"));
        Files.createDirectories(folder.resolve("groups/memory"));

        // Version 2, where the limit of a group above holds too.
        Files.writeString(groups.resolve("memory.max"), "max\n");
        Files.writeString(groups.resolveSibling("memory.max"), (512L << 20) + "\n");
        assertThat(flagsIn("0::/above/ours\n")).contains("-Xmx128m", "-XX:MaxDirectMemorySize=64m");
        // Version 1, where a container may see the path that its group has on the host.
        Files.writeString(folder.resolve("groups/memory/memory.limit_in_bytes"), (256L << 20) + "\n");
        assertThat(flagsIn("5:cpu,cpuacct:/x\n4:memory:/docker/of-the-host\n"))
                .contains("-Xmx64m", "-XX:MaxDirectMemorySize=32m");
        Files.writeString(groups.resolveSibling("memory.max"), "max\n");
        assertThat(flagsIn("0::/above/ours\n")).contains("-Xmx256m", "-XX:MaxDirectMemorySize=256m");
        Files.writeString(groups.resolveSibling("memory.high"), (512L << 20) + "\n");
        assertThat(flagsIn("0::/above/ours\n")).contains("-Xmx128m", "-XX:MaxDirectMemorySize=64m");
    }

    /** Gives the launcher the {@code /usr} of macOS, and no other place with a JDK. Returns that directory. */
    private Path simulateMacOs(String javaHomeProgram) throws IOException {
        simulate(16_384, 2);
        Path usr = folder.resolve("usr");
        // The real stub never ends with JAVA_HOME=/usr, and otherwise reports the version of the default JDK.
        writeScript(usr.resolve("bin/java"), "touch stub-has-run; echo 'openjdk version \"25.0.1\"' >&2");
        writeScript(usr.resolve("libexec/java_home"), javaHomeProgram);
        Path script = installed.resolve("synap");
        Files.writeString(
                script,
                Files.readString(script)
                        .replaceAll("(?<=[ (])/(usr|opt|Library)/", folder + "/$1/")
                        .replace("{/opt/homebrew,/usr/local}", folder.toString()));
        return usr;
    }

    private Map<String, String> withJavaOf(Path home) {
        return Map.of(
                "JAVA_HOME", home.toString(),
                "PATH", home.resolve("bin") + ":" + System.getenv("PATH"),
                "HOME", folder.toString());
    }

    private static void writeScript(Path file, String commands) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, "#!/bin/sh\n" + commands + "\n");
        assertThat(file.toFile().setExecutable(true)).isTrue();
    }

    @Test
    void onMacOsTheJdkComesFromJavaHomeAndNeverFromTheStub() throws Exception {
        Path usr = simulateMacOs("echo " + folder.resolve("jdk"));

        assertThat(run(withJavaOf(usr), "--version"))
                .contains("io.synap.server.SynapMain --version")
                .endsWith("[0]");
        assertThat(folder.resolve("stub-has-run")).doesNotExist();
    }

    @Test
    void onMacOsWithoutAJdkTheLauncherSaysHowToInstallOne() throws Exception {
        Path usr = simulateMacOs("echo 'Unable to locate a Java Runtime.' >&2; exit 1");

        assertThat(run(withJavaOf(usr), "--version"))
                .contains("no JDK 25 found", "brew install")
                .endsWith("[1]");
    }

    @Test
    void javaWithoutAReleaseFileIsAskedForItsVersionAndSkippedIfItFails() throws Exception {
        var _ = simulateMacOs("echo " + folder.resolve("jdk"));
        Path wrapper = folder.resolve("wrapper");

        writeScript(wrapper.resolve("bin/java"), "exit 1");
        assertThat(run(withJavaOf(wrapper), "--version")).contains("SynapMain").endsWith("[0]");

        writeScript(
                wrapper.resolve("bin/java"),
                "echo 'Picked up JAVA_TOOL_OPTIONS: -Dx'; echo 'openjdk version \"25.0.1\"'; echo the wrapper");
        assertThat(run(withJavaOf(wrapper), "--version")).contains("the wrapper");
    }

    private String flagsIn(String groups) throws IOException, InterruptedException {
        Files.writeString(folder.resolve("membership"), groups);
        return run(Map.of("JAVA_HOME", folder.resolve("jdk").toString()), "server");
    }
}
