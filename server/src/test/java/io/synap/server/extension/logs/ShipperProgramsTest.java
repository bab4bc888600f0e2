package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.ShipperFixture.at;
import static io.synap.server.extension.logs.ShipperFixture.path;
import static io.synap.server.extension.logs.ShipperFixture.records;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.synap.server.extension.LogServerFixture;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests log ingestion from real log shippers that run as external processes. */
@Tag("nightly")
public class ShipperProgramsTest {
    private static final Path NODE_FOLDER = Path.of("target", "shippers").toAbsolutePath();
    private static final String PACKAGES =
            "@elastic/elasticsearch@8.19.2 pino@10.4.0 pino-loki@3.0.0 winston@3.19.0 winston-loki@6.1.7";

    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = LogServerFixture.newId();

    @TempDir
    private Path folder;

    public static Path program(String name) {
        Optional<Path> found = Stream.of((System.getenv("PATH") + ":/usr/sbin").split(File.pathSeparator, -1))
                .map(each -> Path.of(each, name))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(found.isPresent(), name + " is not installed");
        return found.orElseThrow();
    }

    private void run(List<String> command) throws Exception {
        Path output = folder.resolve("output");
        Process process = new ProcessBuilder(command)
                .directory(Files.createDirectories(NODE_FOLDER).toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor()).as(Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    /** Runs a script that finds the URL of the project in {@code base}. */
    private void node(String script) throws Exception {
        if (!Files.exists(NODE_FOLDER.resolve("package-lock.json"))) {
            String install = " install --prefix . --ignore-scripts --no-audit --no-fund " + PACKAGES;
            run(Stream.concat(
                            Stream.of(program("npm").toString()),
                            Stream.of(install.strip().split(" ", -1)))
                    .toList());
        }
        Path file = Files.writeString(
                NODE_FOLDER.resolve(project + ".cjs"), "const base = '" + server.url(path(project)) + "';\n" + script);
        run(List.of(program("node").toString(), file.toString()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void logsFromWinstonLokiAreIngested(boolean json) throws Exception {
        node("""
            const Loki = require('winston-loki');
            const loki = new Loki({host: base, json: %s, batching: false, labels: {app: 'shop'},
                                   onConnectionError: error => { throw error; }});
            require('winston').createLogger({transports: [loki]}).warn('café is closed');
            """.formatted(json));

        assertThat(at(records(project, 1).getFirst(), "/body /level /attributes/app"))
                .containsExactly("café is closed {\"level\":\"warn\"}", "warn", "shop");
    }

    @Test
    void logsFromPinoLokiAreIngested() throws Exception {
        node("""
            const pino = require('pino');
            const options = {host: base + '/', labels: {app: 'shop'}};
            pino(pino.transport({target: 'pino-loki', options})).error({order: 7}, 'payment failed');
            """);

        assertThat(at(records(project, 1).getFirst(), "/message /level /attributes/app /attributes/order"))
                .containsExactly("payment failed", "error", "shop", "7");
    }

    @Test
    void bulkRequestFromElasticsearchClientIsIngested() throws Exception {
        node("""
            const client = new (require('@elastic/elasticsearch').Client)({node: base + '/elasticsearch', compression: true});
            client.info().then(() => client.bulk({index: 'shop', operations: [{create: {}}, {message: 'paid'}]}));
            """);

        assertThat(at(records(project, 1).getFirst(), "/message /attributes/index"))
                .containsExactly("paid", "shop");
    }

    @Test
    void logsFromRsyslogAreIngested() throws Exception {
        Path rsyslogd = program("rsyslogd");
        Path log = Files.write(
                folder.resolve("shop.log"),
                IntStream.range(0, 300)
                        .mapToObj(i -> "order \"" + i + "\" is late")
                        .toList());
        Path config = Files.writeString(folder.resolve("rsyslog.conf"), """
            global(workDirectory="%s")
            module(load="imfile")
            module(load="omelasticsearch")
            input(type="imfile" file="%s" tag="shop" severity="warning")
            if $syslogtag == "shop" then
                action(type="omelasticsearch" server="127.0.0.1" serverport="%d" bulkmode="on" searchType=""
                       searchIndex="syslog" errorFile="%1$s/errors")
            """.formatted(folder, log, server.port()));
        assumeTrue(
                new ProcessBuilder(rsyslogd.toString(), "-N1", "-f", config.toString())
                                .start()
                                .waitFor()
                        == 0,
                "omelasticsearch is not installed");
        Process process = new ProcessBuilder(
                        rsyslogd.toString(),
                        "-n",
                        "-f",
                        config.toString(),
                        "-i",
                        folder.resolve("pid").toString())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("output").toFile())
                .start();
        try {
            assertThat(at(records("default", 300).getLast(), "/message /level /attributes/index"))
                    .containsExactly("order \"299\" is late", "warn", "syslog");
        } finally {
            process.destroy();
            process.waitFor();
        }
        assertThat(folder.resolve("errors")).doesNotExist();
    }
}
