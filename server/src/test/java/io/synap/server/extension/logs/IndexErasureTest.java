package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.FieldInfos;
import org.apache.lucene.index.MultiTerms;
import org.apache.lucene.index.Term;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.util.BytesRef;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** After the hard delete of a file, the search index has none of its tokens on disk. */
@Timeout(120)
final class IndexErasureTest {
    @TempDir
    Path folder;

    /** The oldest file leaves the room as expired records do, and a later one leaves a hole. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void noSegmentKeepsTheTokensOfTheFile(int position) throws IOException {
        String[] settings = {"persistence.enabled=true", "persistence.dir=" + folder};
        List<String> files = new ArrayList<>();
        String id;
        try (LogServerFixture server = LogServerFixture.start(settings)) {
            id = server.newProject();
            SearchFixture project = new SearchFixture(server, id);
            for (int i = 0; i < 3; i++) {
                files.add(project.upload("ERROR export of " + (i == position ? "quixote" : "sancho") + " failed"));
            }
            project.await(3);
        }
        assertThat(storedTerms()).contains("quixote");

        try (LogServerFixture server = LogServerFixture.start(settings)) {
            SearchFixture project = new SearchFixture(server, id);
            server.removeFile(project.path("/files/" + files.get(position)));

            assertThat(storedTerms()).contains("sancho").doesNotContain("quixote");
            assertThat(project.find("sancho")).hasSize(2);
        }
    }

    /** Returns the terms of all segments, which include those of deleted documents. */
    private String storedTerms() throws IOException {
        StringBuilder all = new StringBuilder();
        try (Stream<Path> partitions = Files.list(folder.resolve("log-index"))) {
            for (Path partition : partitions.toList()) {
                try (Directory directory = FSDirectory.open(partition);
                        DirectoryReader reader = DirectoryReader.open(directory)) {
                    assertThat(directory.listAll())
                            .filteredOn(name -> name.endsWith(".cfs"))
                            .isSubsetOf(reader.getIndexCommit().getFileNames());
                    for (String field : FieldInfos.getIndexedFields(reader)) {
                        TermsEnum terms = Objects.requireNonNull(MultiTerms.getTerms(reader, field))
                                .iterator();
                        for (BytesRef term = terms.next(); term != null; term = terms.next()) {
                            all.append(Term.toString(term)).append('\n');
                        }
                    }
                }
            }
        }
        return all.toString();
    }
}
