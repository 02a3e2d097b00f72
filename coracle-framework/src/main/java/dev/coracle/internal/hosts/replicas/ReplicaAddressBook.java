package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.base.MemberIds;
import dev.coracle.internal.catalogue.CatalogueGroupRecord;
import dev.coracle.internal.catalogue.CatalogueReplicaRecord;
import dev.coracle.internal.local.GroupAddressBook;
import java.util.Objects;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** Resolves the members of a hosted group to the addresses of their hosts. */
record ReplicaAddressBook(GroupAddressBook hosts, CatalogueGroupRecord row) implements GroupAddressBook {
    @Override
    public String ownAddress() {
        return hosts.ownAddress();
    }

    @Override
    public @Nullable String addressOf(long id) {
        return hosts.addressOf(CatalogueReplicaRecord.hostOf(id));
    }

    @Override
    public SortedMap<Long, String> recorded() {
        SortedMap<Long, String> addresses = MemberIds.byId();
        for (CatalogueReplicaRecord replica : row.replicas()) {
            addresses.put(replica.memberId(), Objects.requireNonNullElse(addressOf(replica.memberId()), ""));
        }
        return addresses;
    }

    /** Does nothing, because the root group has already connected the hosts. */
    @Override
    public void connectRecorded() {}

    @Override
    public boolean isReachableElsewhere(long id, String address) {
        return hosts.isReachableElsewhere(CatalogueReplicaRecord.hostOf(id), address);
    }

    @Override
    public long silentNanos(long id) {
        return hosts.silentNanos(CatalogueReplicaRecord.hostOf(id));
    }
}
