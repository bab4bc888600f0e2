package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.extension.LogServerFixture;
import org.junit.jupiter.api.Test;

class QueryOptionsTest {
    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = "/api/v1/projects/" + server.newProject();

    @Test
    void booleanAndNumericOptionsCanBeSentInTheQueryStringInsteadOfTheBody() {
        assertThat(server.post(project + "/analyses?wait=true", "{\"name\":\"a\"}")
                        .ok()
                        .path("status")
                        .asText())
                .isEqualTo("completed");
        assertThat(server.send("PUT", project + "?retention_ms=7000", "")
                        .ok()
                        .path("retention_ms")
                        .asLong())
                .isEqualTo(7000);

        String queue = "/api/v1/queues/" + LogServerFixture.newId();
        server.send("PUT", queue + "?max_depth=1", "{}").ok();
        server.post(queue + "/messages", "{\"payload\":\"a\"}").ok();
        assertThat(server.post(queue + "/messages", "{\"payload\":\"b\"}").code())
                .isEqualTo("QUEUE_FULL");
        server.delete(queue);
    }

    @Test
    void queryParameterThatIsInvalidOrContradictsTheBodyIsRejected() {
        assertThat(server.post(project + "/analyses?wait", "{\"wait\":false}").text())
                .contains("different values");
        assertThat(server.post(project + "/analyses?wait=soon", "{}").text()).contains("true or false");
        assertThat(server.post(project + "/analyses?name=a", "{}").text()).contains("belongs in the JSON body");
        assertThat(server.post(project + "/analyses?level__gte=warn", "{}").text())
                .contains("unknown query parameter");
    }
}
