package com.example.values;

import java.util.List;
import javax.money.MonetaryAmount;
import lombok.Builder;
import lombok.Singular;
import lombok.Value;

@Value
@Builder
public class Order {
  String id;
  @Singular List<String> items;
  MonetaryAmount total;
}
