package dev.coracle.entities.internal.conversion;

import dev.coracle.Codec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.CRC32C;

/**
 * Encodes and decodes graphs of {@link SchemaTypeNode}s. The format is a version byte, a CRC-32C of the remaining
 * bytes, and a {@link Graph}. It extends the format of {@code Codec.Shaped.shape}, so this class can also read the
 * schemas that earlier releases wrote.
 */
public final class SchemaSerializer {
    private static final Codec<Graph> CODEC = Codec.records(Graph.class);
    private static final byte VERSION = 1;
    private static final int HEADER_BYTES = 1 + Integer.BYTES;
    private static final int MAX_DEPTH = 500;
    private static final String REMOVED = "-";
    private static final String REVISION = "@";

    private record Graph(List<Edge> roots, List<Node> nodes) {}

    private record Node(
            String kind, String name, List<Edge> fields, List<String> droppedFields, List<List<String>> migratedFrom) {
        /**
         * Adds a revision as a last field, which no value has, and as a function. A level 9 reader lacks both, and
         * therefore refuses the values as migrated by a newer version.
         */
        Node withRevision(int revision, int ownIndex) {
            String marker = REVISION + revision;
            Node copy = new Node(kind, name, new ArrayList<>(fields), droppedFields, new ArrayList<>(migratedFrom));
            copy.fields.add(new Edge(marker, ownIndex, List.of()));
            copy.migratedFrom.add(List.of(marker));
            return copy;
        }
    }

    private record Edge(String name, int node, List<String> formerNames) {}

    private SchemaSerializer() {}

    /** Encodes a type, including its declared schema changes, such as renamed or dropped fields. */
    static byte[] encode(SchemaTypeNode type) {
        return encode(type, true, true);
    }

    /** Encodes a type without its declared schema changes and revisions. */
    static byte[] encodeShape(SchemaTypeNode type) {
        return encode(type, false, false);
    }

    static byte[] encodeShapeAndRevisions(SchemaTypeNode type) {
        return encode(type, false, true);
    }

    private static byte[] encode(SchemaTypeNode root, boolean withDeclarations, boolean withRevisions) {
        Map<SchemaTypeNode, Integer> indexes = indexesOf(root);
        Node[] nodes = new Node[indexes.size()];
        indexes.forEach((type, index) -> nodes[index] = new Node(
                type.kind,
                type.name,
                type.fields.stream()
                        .map(field -> new Edge(
                                withDeclarations && field.isRemoved() ? REMOVED + field.name() : field.name(),
                                indexes.getOrDefault(field.type(), 0),
                                withDeclarations ? field.formerNames() : List.of()))
                        .toList(),
                withDeclarations ? type.droppedFields : List.of(),
                withDeclarations ? type.migratedFrom : List.of()));
        indexes.forEach((type, index) -> {
            if (withRevisions && type.isRevised()) {
                nodes[index] = nodes[index].withRevision(type.revision, index);
            }
        });
        byte[] body = CODEC.encode(new Graph(List.of(new Edge("results", 0, List.of())), List.of(nodes)));
        return ByteBuffer.allocate(HEADER_BYTES + body.length)
                .put(VERSION)
                .putInt(checksum(body))
                .put(body)
                .array();
    }

    /** Numbers the types that are reachable from a root, in depth-first order. */
    static Map<SchemaTypeNode, Integer> indexesOf(SchemaTypeNode root) {
        Map<SchemaTypeNode, Integer> indexes = new LinkedHashMap<>();
        addIndexes(root, indexes, new ArrayList<>());
        return indexes;
    }

    /**
     * Numbers the types that are reachable from {@code type}. Throws if they are nested too deeply, because converting
     * their values would overflow the stack.
     */
    private static void addIndexes(
            SchemaTypeNode type, Map<SchemaTypeNode, Integer> indexes, List<SchemaTypeNode> path) {
        int repeated = path.indexOf(type);
        if (path.size() > MAX_DEPTH
                || (repeated >= 0
                        && path.subList(repeated, path.size()).stream().allMatch(SchemaTypeNode::isContainer))) {
            throw new IllegalArgumentException("the schema's types are nested more than " + MAX_DEPTH + " levels deep");
        }
        if (indexes.putIfAbsent(type, indexes.size()) == null) {
            path.add(type);
            for (SchemaTypeNode.Field field : type.fields) {
                addIndexes(field.type(), indexes, path);
            }
            path.remove(path.size() - 1);
        }
    }

    /**
     * Decodes a schema, and returns its root types as fields.
     *
     * @throws IllegalArgumentException if the bytes are corrupt
     */
    public static List<SchemaTypeNode.Field> decodeRoots(byte[] bytes) {
        byte[] body = Arrays.copyOfRange(bytes, Math.min(HEADER_BYTES, bytes.length), bytes.length);
        if (body.length == 0 || bytes[0] != VERSION || ByteBuffer.wrap(bytes).getInt(1) != checksum(body)) {
            throw new IllegalArgumentException("the schema is corrupt, or was written by a later release");
        }
        try {
            Graph graph = CODEC.decode(body);
            List<SchemaTypeNode> types = graph.nodes.stream()
                    .map(node ->
                            new SchemaTypeNode(Objects.requireNonNull(node.kind), Objects.requireNonNull(node.name)))
                    .toList();
            for (int i = 0; i < types.size(); i++) {
                Node node = graph.nodes.get(i);
                types.get(i).fields.addAll(fieldsOf(node.fields, types));
                types.get(i).droppedFields.addAll(List.copyOf(node.droppedFields));
                node.migratedFrom.stream().map(List::copyOf).forEach(types.get(i).migratedFrom::add);
                extractRevision(types.get(i));
            }
            return fieldsOf(graph.roots, types);
        } catch (RuntimeException e) {
            throw new IllegalArgumentException("the schema is corrupt: " + e, e);
        }
    }

    private static void extractRevision(SchemaTypeNode type) {
        int last = type.fields.size() - 1;
        String marker = last < 0 ? "" : type.fields.get(last).name();
        if (marker.startsWith(REVISION) && type.migratedFrom.remove(List.of(marker))) {
            type.fields.remove(last);
            type.revision = Integer.parseInt(marker.substring(REVISION.length()));
        }
    }

    /** Decodes the schema of a single type. */
    static SchemaTypeNode decode(byte[] bytes) {
        List<SchemaTypeNode.Field> roots = decodeRoots(bytes);
        if (roots.size() != 1) {
            throw new IllegalArgumentException("the schema has " + roots.size() + " root types instead of one");
        }
        return roots.get(0).type();
    }

    private static List<SchemaTypeNode.Field> fieldsOf(List<Edge> edges, List<SchemaTypeNode> types) {
        List<SchemaTypeNode.Field> fields = new ArrayList<>();
        for (Edge edge : edges) {
            boolean isRemoved = edge.name.startsWith(REMOVED);
            fields.add(new SchemaTypeNode.Field(
                    edge.name.substring(isRemoved ? REMOVED.length() : 0),
                    types.get(edge.node),
                    List.copyOf(edge.formerNames),
                    isRemoved));
        }
        return fields;
    }

    private static int checksum(byte[] bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes);
        return (int) checksum.getValue();
    }
}
