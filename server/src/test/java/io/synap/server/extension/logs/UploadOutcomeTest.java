package io.synap.server.extension.logs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Feed;
import io.synap.client.transport.Transport;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.FileUploadDescriptors;
import io.synap.logs.ingest.upload.FileUploadCommands;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.server.extension.LogServerFixture;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An upload of a form with two files, whose connection to the storage ends at the write of its results. */
final class UploadOutcomeTest {
    private static final String PART =
            "--b\r\nContent-Disposition: form-data; name=\"f\"; filename=\"a\"\r\n\r\none\r\n";

    /** Each of the two files is registered with one write. */
    private static final int WRITES_BEFORE_RESULTS = 2;

    private final LogServerFixture server = LogServerFixture.shared();
    private final String id = server.newProject();
    private final String project = "/api/v1/projects/" + id;

    @ParameterizedTest
    @CsvSource({"true, 2", "false, 0"})
    void replySaysThatTheOutcomeIsUnknownAndAllFilesOrNoneAreKept(boolean isCommitted, int keptFiles) {
        assertThatThrownBy(() -> upload(new FailingAtResults(server.server().transport(), isCommitted)))
                .hasMessageContaining("the outcome is unknown")
                .hasMessageNotContaining("discarded");

        server.post(project + "/files?wait=true", "next").ok();

        assertThat(server.store().metadata().list(UploadedFileMetadata.KIND, id))
                .filteredOn(file -> file.error().isEmpty())
                .hasSize(keptFiles + 1);
        assertThat(server.get(project + "/logs").ok().get("data")).hasSize(keptFiles + 1);
    }

    private void upload(Transport transport) throws IOException {
        SynapClient client = SynapClient.over(transport, new ClientOptions());
        LogProjectStore real = server.store();
        LogProjectStore store = new LogProjectStore(
                client,
                new ProjectMetadataStore(client),
                real.settings(),
                real.storageBudget(),
                real.history(),
                real.counters(),
                real.clock());
        Map<CommandSpec, ExtensionHandler> handlers = new HashMap<>();
        new FileUploadCommands(store, () -> true, (_, _) -> true).register(handlers::put);
        var _ = Objects.requireNonNull(handlers.get(FileUploadDescriptors.UPLOAD_FILE))
                .handle(new ExtensionRequest(
                        SnakeCaseJson.object().put("project", id),
                        Map.of("content-type", "multipart/form-data; boundary=b"),
                        new ByteArrayInputStream((PART + PART + "--b--\r\n").getBytes(UTF_8)),
                        new Uploader(),
                        new NoHeap()));
    }

    private static final class Uploader implements ExtensionRequest.Caller {
        @Override
        public boolean hasPermission(Permission permission, String project) {
            return true;
        }

        @Override
        public void require(Permission permission, String project) {}

        @Override
        public void publishCompletion(String type, boolean succeeded, Map<String, Object> data) {}
    }

    /** An upload streams its body, and so reserves nothing. */
    private static final class NoHeap implements ExtensionRequest.Heap {
        @Override
        public boolean tryReserve(long bytes) {
            return false;
        }

        @Override
        public void refund(long bytes) {}
    }

    /** Fails the write of the results, and every later call. */
    private static final class FailingAtResults implements Transport {
        private final Transport real;
        private final boolean isCommitted;
        private int writes;

        FailingAtResults(Transport real, boolean isCommitted) {
            this.real = real;
            this.isCommitted = isCommitted;
        }

        @Override
        public void send(Call<?> call) {
            boolean isWrite = call.command().name().matches("stream\\.m?publish")
                    && call.arguments().get("room").text().equals(ProjectMetadataStore.ROOM);
            writes += isWrite ? 1 : 0;
            if (writes <= WRITES_BEFORE_RESULTS) {
                real.send(call);
                return;
            }
            if (isCommitted && isWrite && writes == WRITES_BEFORE_RESULTS + 1) {
                Call<Boolean> unanswered =
                        new Call<>(call.command(), call.arguments(), _ -> true, call.deadlineNanos());
                real.send(unanswered);
                var _ = unanswered.join();
            }
            call.failed(SynapClientException.undecided(ClientFault.CONNECTION_LOST, "failed by the test"));
        }

        @Override
        public Feed open(Feed.Request request, Feed.Listener listener) {
            return real.open(request, listener);
        }

        @Override
        public boolean isConnected() {
            return real.isConnected();
        }

        @Override
        public void close() {
            real.close();
        }
    }
}
