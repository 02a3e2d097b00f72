package user;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupRestore;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftHost;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.store.Store;
import dev.coracle.store.StoreMap;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import user.Bookings.Sum;
import user.Bookings.Swapped;
import user.Bookings.Totals;
import user.Bookings.V1;
import user.Bookings.V2;
import user.Bookings.V3;

/** The schemas and accepted renames that 68db01a5 stored admit the same records as before, and refuse the others. */
@Tag("slow")
@NeedsReleases
@EnabledOnOs(value = OS.LINUX, disabledReason = "the stored members listen on 127.91.1.1")
class ReleasedRecordsTest {
    private static final String MOVED = "moved from position";

    private StoredData data;

    @BeforeEach
    void unpack(@TempDir Path folder) throws Exception {
        data = StoredData.unpack("records", "127.91.1.1:21001", folder);
    }

    private InputStream backupOf(String directory) throws IOException {
        return Files.newInputStream(data.folder().resolve(directory.replace("-restored", "") + ".backup"));
    }

    private void restoreIfNamedSo(String directory) throws Exception {
        if (directory.endsWith("-restored")) {
            try (InputStream backup = backupOf(directory)) {
                if (directory.startsWith("host")) {
                    StoppedHost.restore(data.folder().resolve(directory), StoppedHost.Source.host(backup));
                } else {
                    StoppedMember.restore(backup, data.folder().resolve(directory));
                }
            }
        }
    }

    private <C> RaftBuilder<C, String, Sum<C>> member(String directory, Class<C> type, Function<C, Totals> amount) {
        return data.member(directory, new Sum<>(amount), Codec.records(type), Codec.utf8());
    }

    private static <C> String totals(RaftBuilder<C, String, Sum<C>> builder) throws Exception {
        try (var raft = builder.start()) {
            return raft.read(Sum::text).join();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"member", "member-restored", "stopped-restored"})
    void aMemberStartsOnlyWithCompatibleOrAcceptedRecords(String directory) throws Exception {
        restoreIfNamedSo(directory);
        assertThatThrownBy(() -> totals(member(directory, Swapped.Booking.class, booking -> new Totals(0, 0))))
                .hasMessageContaining(MOVED);
        Sum<V2.Booking> swappedState = new Sum<>(Bookings::amount) {
            @Override
            public void restore(InputStream in) throws IOException {
                Swapped.Totals read = Codec.records(Swapped.Totals.class).decode(in.readAllBytes());
                totals = new Totals(read.seats(), read.cents());
            }
        };
        assertThatThrownBy(() -> totals(data.member(directory, swappedState, Bookings.COMMANDS, Codec.utf8())))
                .hasMessageContaining(MOVED);

        String expected = data.expected().get(directory);
        assertThat(totals(member(directory, V1.Booking.class, booking -> new Totals(booking.seats(), booking.cents()))))
                .isEqualTo(expected);
        assertThat(totals(member(directory, V2.Booking.class, Bookings::amount)))
                .isEqualTo(expected);

        Function<V3.Booking, Totals> amount = booking -> new Totals(booking.places(), booking.price());
        String rename = data.expected().get("rename");
        assertThatThrownBy(() -> totals(member(directory, V3.Booking.class, amount)))
                .hasMessageContaining(rename);
        assertThat(totals(member(directory, V3.Booking.class, amount).acceptCodecShape(rename)))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"store", "store-restored"})
    void aMapServesBothNamesAndRefusesSwappedFields(String directory) throws Exception {
        restoreIfNamedSo(directory);
        try (Store store = Store.builder()
                .requestTimeout(StoredData.PATIENCE)
                .start(member -> data.configure(member, directory))) {
            assertThat(store.map("a/b:prices", Codec.records(V1.Booking.class)).toMap())
                    .hasToString(data.expected().get(directory + ".v1"));
            assertThat(store.map("a/b:prices", Bookings.COMMANDS).toMap())
                    .hasToString(data.expected().get(directory + ".v2"));
            StoreMap<Swapped.Booking> swapped = store.map("a/b:prices", Codec.records(Swapped.Booking.class));
            assertThatThrownBy(() -> swapped.get("ann")).hasMessageContaining(MOVED);
            assertThatThrownBy(() -> swapped.put("ann", new Swapped.Booking(1, 2)))
                    .hasMessageContaining(MOVED);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"host", "host-restored"})
    void aHostHasItsGroup(String directory) throws Exception {
        restoreIfNamedSo(directory);
        try (RaftHost host = data.host(directory).group("sum", Bookings.SUMS).start()) {
            assertThat(host.client("sum", Bookings.SUMS)
                            .propose(new V2.Booking(0, 0))
                            .join())
                    .isEqualTo(data.expected().get(directory));
        }
    }

    @Test
    void runningHostsWithSwappedFieldsRefuseTheBackup() throws Exception {
        var swapped = GroupType.of(
                "sums",
                group -> new Sum<Swapped.Booking>(booking -> new Totals(booking.seats(), booking.price())),
                Codec.records(Swapped.Booking.class),
                Codec.utf8());
        try (RaftHost host = data.host("new")
                        .raftAddress("127.0.0.1:0")
                        .type(swapped)
                        .start();
                HostClient operator = HostClient.builder()
                        .addresses(host.raftAddress())
                        .requestTimeout(StoredData.PATIENCE)
                        .open();
                InputStream backup = backupOf("host")) {
            assertThatThrownBy(() -> operator.restore(GroupRestore.ofHosts(backup)))
                    .hasMessageContaining(MOVED);
        }
    }
}
