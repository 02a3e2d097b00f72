package dev.coracle.etcd;

import dev.coracle.Member;
import dev.coracle.store.Store;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/** A durable member with etcd's API, until its standard input ends. Arguments: folder, URL, own address, all addresses. */
final class MemberMain {
    private MemberMain() {}

    public static void main(String[] arguments) throws Exception {
        List<Member> members = IntStream.range(3, arguments.length)
                .mapToObj(i -> Member.voter(i - 2, arguments[i]))
                .toList();
        Store store = Store.builder()
                .requestTimeout(Duration.ofMinutes(10))
                .start(member -> member.dataDirectory(Path.of(arguments[0]))
                        .raftAddress(arguments[2])
                        .members(members));
        EtcdServer.builder(arguments[1]).start(store);
        System.in.transferTo(OutputStream.nullOutputStream());
        Runtime.getRuntime().halt(0);
    }
}
