package dev.coracle.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.DiskStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.store.FSDirectory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A second engine behind {@link DiskStateMachine}: a full-text index. */
@Tag("slow")
class LuceneTest {
    @Test
    void anIndexSurvivesARestartAndReachesANewMember(@TempDir Path root) throws Exception {
        try (Members members = new Members(root)) {
            var first = members.start("a", new Index());
            for (String text : List.of("a small boat", "a log raft", "a round boat")) {
                first.propose(text).get();
                first.snapshot().get();
            }
            first.propose("a boat after the checkpoint").get();

            first = members.start("a", new Index());
            assertThat(first.read(index -> index.count("boat")).get()).isEqualTo(3);

            var second = members.start("b", new Index(), first);
            assertThat(second.propose("another raft").get()).isEqualTo(5);
            assertThat(second.read(index -> index.count("raft")).get()).isEqualTo(2);
            assertThat(root.resolve("b/checkpoints")).isNotEmptyDirectory();
        }
    }

    /** Adds each command as a document, and returns how many there are. */
    private static final class Index implements DiskStateMachine<String, Long> {
        private FSDirectory files;
        private IndexWriter writer;

        @Override
        public void open(Path directory) throws IOException {
            files = FSDirectory.open(directory);
            writer = new IndexWriter(files, new IndexWriterConfig().setCommitOnClose(false));
        }

        @Override
        public Long apply(String text) {
            try {
                writer.addDocument(List.of(new TextField("text", text, Field.Store.NO)));
                return (long) writer.getDocStats().numDocs;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        int count(String word) {
            try (DirectoryReader reader = DirectoryReader.open(writer)) {
                return new IndexSearcher(reader).count(new TermQuery(new Term("text", word)));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Merges delete no file of the last commit, and only this method commits. */
        @Override
        public void checkpoint(Path target) throws IOException {
            writer.commit();
            Files.createDirectory(target);
            for (String name : SegmentInfos.readLatestCommit(files).files(true)) {
                Files.createLink(target.resolve(name), files.getDirectory().resolve(name));
            }
        }

        /** Lucene writes every file once. */
        @Override
        public boolean neverChanges(String file) {
            return true;
        }

        @Override
        public void close() throws IOException {
            writer.close();
            files.close();
        }
    }
}
