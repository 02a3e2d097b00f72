package dev.coracle.rocksdb.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.Raft;
import dev.coracle.rocksdb.RocksDbReader;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Function;

/** Takes {@code import DATABASE BACKUP}, or {@code DIRECTORY ADDRESS [MEMBER_TO_JOIN]}. */
record MetadataServer(Raft<Namespace.Command, Long, Namespace> raft) {
    public static void main(String[] arguments) throws Exception {
        var builder = Raft.builder(new Namespace(), Namespace.COMMANDS, Codec.int64());
        if (arguments[0].equals("import")) {
            builder.importState(Path.of(arguments[1]), Path.of(arguments[2]));
            return;
        }
        HttpServer api = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        builder.dataDirectory(Path.of(arguments[0]))
                .raftAddress(arguments[1])
                .requestTimeout(Duration.ofSeconds(30))
                .attribute("raft", arguments[1])
                .attribute("api", "http://127.0.0.1:" + api.getAddress().getPort());
        var server =
                new MetadataServer((arguments.length > 2 ? builder.join(arguments[2].split(",")) : builder).start());
        server.serve(api, "/audit", none -> server.read(Namespace::audit));
        server.serve(api, "/changes", none -> server.read(Namespace::changes));
        server.serve(api, "/purge", server::purge);
        api.start();
        System.err.println(server.raft.stopped().join().text());
        System.exit(1);
    }

    private <T> T read(Function<RocksDbReader, T> query) {
        return raft.readAsync(Consistency.LINEARIZABLE, tree -> tree.view(query), Duration.ofMinutes(1))
                .join();
    }

    /** Deletes a directory's files and then the directory, without waiting between the commands. */
    private long purge(String path) {
        var leader = raft.asLeader(raft.term()).join();
        for (String name : read(rows -> Namespace.children(rows, Namespace.find(rows, path), Integer.MAX_VALUE))) {
            var unused = leader.propose(new Namespace.Delete(path + "/" + name));
        }
        return leader.propose(new Namespace.Delete(path)).join();
    }

    private void serve(HttpServer api, String path, Function<String, Object> call) {
        api.createContext(path, exchange -> {
            try (exchange) {
                int status = 200;
                Object result;
                try {
                    result = call.apply(exchange.getRequestURI().getQuery());
                } catch (RuntimeException e) {
                    status = 503;
                    result = e;
                }
                exchange.sendResponseHeaders(status, 0);
                exchange.getResponseBody().write(result.toString().getBytes(UTF_8));
            }
        });
    }
}
