package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The knowledge base with accounts, across a restart, and in a cluster. */
@Timeout(300)
class KnowledgeServersTest {
    private static final String ADMIN = "the key of the administrator";
    private static final String DISK = "'title':'Disk full','template':'no space left on device <*>'";
    private static final String MESSAGE = "no space left on device sda";

    @TempDir
    Path folder;

    private static KnowledgeBaseFixture user(KnowledgeBaseFixture admin, String name, String actions) {
        String grant = "[{'resource':'logs:shop','actions':[" + actions + "]}]";
        JsonNode token = admin.ask(
                        "POST /api/v1/auth/tokens", "{'username':'" + name + "','permissions':" + grant + "}")
                .ok();
        return new KnowledgeBaseFixture(
                admin.server(), "shop", token.path("token").asText());
    }

    @Test
    void knowledgeBaseEnforcesPermissionsAndKeepsUserRatingsAndEditHistoryAcrossRestart() throws IOException {
        String[] settings = {
            "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), ADMIN),
            "persistence.enabled=true",
            "persistence.dir=" + folder.resolve("data"),
            "logs.knowledge_entries_max=3"
        };
        List<JsonNode> before;
        try (LogServerFixture server = LogServerFixture.start(settings)) {
            KnowledgeBaseFixture admin = new KnowledgeBaseFixture(server, "shop", ADMIN);
            admin.ask("POST /api/v1/projects", "{'id':'shop'}").ok();
            admin.add("'id':'a'," + DISK);
            admin.add("'id':'b'," + DISK);
            assertThat(admin.ask("POST /knowledge", "{'title':'C','cause':'x'}").text())
                    .contains("logs.knowledge_entries_max");
            KnowledgeBaseFixture other = new KnowledgeBaseFixture(server, "bank", ADMIN);
            other.ask("POST /api/v1/projects", "{'id':'bank'}").ok();
            other.add("'title':'Printer jam'");
            assertThat(other.ask("POST /knowledge", "{'title':'C','cause':'x'}").text())
                    .contains("logs.knowledge_entries_max");
            noAnswerShowsAnEntryWithoutRead(user(admin, "shipper", "'write','configure'"));
            publishingNeedsAdmin(admin, user(admin, "eve", "'read','write','configure'"));
            eachUserHasOneVote(user(admin, "ann", "'read','write'"), user(admin, "bob", "'read','write'"));
            before = state(admin);
        }
        try (LogServerFixture server = LogServerFixture.start(settings)) {
            assertThat(state(new KnowledgeBaseFixture(server, "shop", ADMIN))).isEqualTo(before);
        }
    }

    private static List<JsonNode> state(KnowledgeBaseFixture base) {
        return List.of(base.get("/knowledge"), base.get("/knowledge/a/versions"), base.suggestions("text", MESSAGE));
    }

    private static void noAnswerShowsAnEntryWithoutRead(KnowledgeBaseFixture shipper) {
        Map.of(
                        "PUT /knowledge/a/feedback", "{'helpful':true}",
                        "DELETE /knowledge/a/feedback", "",
                        "PUT /knowledge/a", "{}",
                        "POST /knowledge/a/restore", "{}",
                        "POST /knowledge", "{'title':'C','cause':'x','pattern_ids':['p0c9d87d0272ffbad']}")
                .forEach(
                        (request, body) -> assertThat(shipper.ask(request, body).text())
                                .as(request)
                                .contains("read on logs:shop"));
    }

    private static void publishingNeedsAdmin(KnowledgeBaseFixture admin, KnowledgeBaseFixture editor) {
        String refusal = "admin on logs:shop";
        assertThat(editor.ask("PUT /knowledge/a", "{'visibility':'public'}").text())
                .contains(refusal);
        assertThat(editor.ask(
                                "POST /knowledge-import",
                                "{'entries':[{'id':'a','title':'A','cause':'x','visibility':'public'}]}")
                        .text())
                .contains(refusal);
        assertThat(editor.ask("PUT /knowledge/a", "{'cause':'Logs.'}")
                        .ok()
                        .path("updated_by")
                        .asText())
                .isEqualTo("eve");

        admin.ask("PUT /knowledge/a", "{'visibility':'public'}").ok();
        assertThat(editor.ask("PUT /knowledge/a", "{'cause':'Other.'}").text()).contains(refusal);
        assertThat(editor.ask("POST /knowledge/a/restore", "{'version':1}").text())
                .contains(refusal);
        editor.ask("DELETE /knowledge/a", "").ok();
        assertThat(editor.ask("POST /knowledge/a/restore", "{}").text()).contains(refusal);
        admin.ask("POST /knowledge/a/restore", "{}").ok();
    }

    private static void eachUserHasOneVote(KnowledgeBaseFixture ann, KnowledgeBaseFixture bob) {
        assertThat(ann.ids(MESSAGE)).containsExactly("a", "b");
        for (KnowledgeBaseFixture voter : List.of(ann, ann, bob)) {
            voter.ask("PUT /knowledge/b/feedback", "{'helpful':true}").ok();
        }
        assertThat(ann.suggest("text", MESSAGE).getFirst().toString())
                .contains("\"id\":\"b\"", "\"score\":0.92,", "2 helpful, 0 not helpful");
        assertThat(ann.ids("the left door of the van has a dent near its mirror"))
                .as("votes lift no unrelated entry")
                .isEmpty();

        ann.ask("PUT /knowledge/b/feedback", "{'helpful':false}").ok();
        bob.ask("DELETE /knowledge/b/feedback", "").ok();
        assertThat(ann.ask("GET /knowledge/b", "").ok().toString()).contains("\"own_vote\":false");
        assertThat(bob.ask("GET /knowledge/b", "").ok().toString()).doesNotContain("own_vote");
        assertThat(ann.suggest("text", MESSAGE).getLast().toString())
                .contains("\"id\":\"b\"", "\"score\":0.788,", "0 helpful, 1 not helpful");
    }

    @Test
    @Tag("nightly")
    void knowledgeBaseEntriesAndTheirEditHistorySurviveRepeatedFailovers() throws IOException {
        List<LogServerFixture> members = LogServerFixture.cluster(folder, 3);
        try {
            KnowledgeBaseFixture base = new KnowledgeBaseFixture(members.getFirst(), "shop", "");
            Eventually.untilAskingRarely(
                    () -> base.ask("GET /api/v1/projects", "").status() == 200);
            base.ask("POST /api/v1/projects", "{'id':'shop'}").ok();
            base.add("'id':'e0'," + DISK);
            base.add("'id':'kept','title':'Printer jam'");
            base.ask("POST /files?wait=true", "first line\nsecond line\n").ok();
            for (int round = 1; round <= 4; round++) {
                base.add("'id':'e" + round + "'," + DISK);
                base.ask("DELETE /knowledge/e" + (round - 1) + "?hard=true", "").ok();
                base.ask("PUT /knowledge/kept", "{'expected_version':" + round + ",'cause':'" + round + "'}")
                        .ok();
                JsonNode leader = base.get("/api/v1/cluster").path("leader");
                base.ask("POST /api/v1/cluster/drain", "{'node':" + leader + "}")
                        .ok();
                Eventually.untilAskingRarely(
                        () -> base.ask("GET /knowledge", "").status() == 200);
                for (LogServerFixture member : members) {
                    KnowledgeBaseFixture there = new KnowledgeBaseFixture(member, "shop", "");
                    Eventually.untilAskingRarely(
                            () -> there.ask("GET /knowledge", "").status() == 200);
                    assertThat(there.ids(MESSAGE)).containsExactly("e" + round);
                    assertThat(there.get("/knowledge").findValuesAsText("id"))
                            .containsExactlyInAnyOrder("kept", "e" + round);
                    assertThat(there.get("/knowledge/kept/versions").path("data"))
                            .hasSize(round + 1);
                    assertThat(there.ask("GET /export/csv?columns=body", "")
                                    .text()
                                    .lines())
                            .containsExactly("body", "first line", "second line");
                }
            }
        } finally {
            members.forEach(LogServerFixture::close);
        }
    }
}
