package dev.coracle.entities.transfer;

import static dev.coracle.entities.transfer.Wallet.WALLETS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.format.ExportImportRequest;
import dev.coracle.entities.internal.format.ShardRequest;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ImportChecksTest {
    record Product(BigDecimal price, List<String> tags, Optional<String> note) {
        Product {
            if (price != null && price.signum() < 0) {
                throw new IllegalArgumentException("the price is negative");
            }
        }
    }

    sealed interface Request extends Command<Product, Product> {}

    record Get() implements Request {
        @Override
        public Product run(Entity<Product> product) {
            return product.state();
        }
    }

    private static final EntityType<Product> PRODUCTS = EntityType.of("products", Product.class, Request.class);

    @AutoClose
    private final TransferCluster cluster = new TransferCluster(1, 1, 2, builder -> {}, WALLETS, PRODUCTS);

    private static String product(Object key, String fields) {
        return ("{'key':'" + key + "','state':{" + fields + "}}\n").replace('\'', '"');
    }

    @Test
    void aDryRunOfAnExportStoresNothingAndPredictsTheImport() throws IOException {
        String file = Files.readString(Path.of("src/test/resources/export-1.jsonl"));
        String empty = cluster.export("wallets");
        long items = cluster.check("wallets", file).items();
        assertThat(cluster.export("wallets")).isEqualTo(empty);

        assertThat(cluster.load("wallets", file)).isEqualTo(items);
        assertThat(cluster.check("wallets", file).items()).isEqualTo(items);
        assertThatThrownBy(() -> cluster.check("wallets", file + "\n"))
                .hasMessageStartingWith("the file is valid, but wallets is not empty");
        cluster.freeze();
        assertThat(cluster.export("wallets").replaceAll(",\"cause\":\"\\w+\"", ""))
                .isEqualTo(file.replace("\"version\":1", "\"version\":2"));
    }

    @Test
    void aDryRunFindsFaultsAtTheEndOfALongFile() throws IOException {
        String file = IntStream.range(0, 10_000)
                .mapToObj(key -> product(key, "'price':1"))
                .collect(Collectors.joining());
        assertThatThrownBy(() -> cluster.check("products", file + product(0, "'price':2")))
                .hasMessageStartingWith("line 10001: key: is a duplicate");
        assertThatThrownBy(() -> cluster.check("products", file + product("x", "'price':-1")))
                .hasMessageContainingAll("line 10001: state", "the price is negative");
        assertThat(cluster.entities(PRODUCTS).list("", 1).join().keys()).isEmpty();
    }

    @Test
    void missingFieldsAndCollectionsThatBecomeNullAreReported() throws IOException {
        String file = product("a", "'price':null,'note':null") + product("b", "'tags':null") + product("c", "");
        assertThat(cluster.check("products", file).warnings())
                .satisfiesExactly(
                        price -> assertThat(price).startsWith("line 2: Product.price is missing"),
                        tags -> assertThat(tags).startsWith("line 2: Product.tags is null"));
    }

    @Test
    void theRequestOfADryRunKeepsItsBytes() {
        var request = new ExportImportRequest.CheckItems(1, 2, List.of(new byte[] {7}));
        assertThat(HexFormat.of().formatHex(ShardRequest.CODEC.encode(request)))
                .isEqualTo("0b436865636b4974656d73040204020207");
    }
}
