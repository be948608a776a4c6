"""Prints the schemas that pydantic generates for some models, and records that it writes."""

import json
from datetime import UTC, datetime
from decimal import Decimal
from enum import StrEnum
from typing import Annotated, Generic, Literal, TypeVar
from uuid import UUID

from pydantic import BaseModel, Field, RootModel

Item = TypeVar("Item")


class Card(BaseModel):
    kind: Literal["card"] = "card"
    number: str
    fee: Decimal | None = None


class Cash(BaseModel):
    kind: Literal["cash"] = "cash"
    coins: list[int]


class Currency(StrEnum):
    EUR = "EUR"


class Line(BaseModel):
    item: str
    price: Decimal


class Page(BaseModel, Generic[Item]):
    items: list[Item]


class Category(BaseModel):
    name: str
    parent: "Category | None" = None


class Order(BaseModel):
    id: UUID
    serial: Annotated[int, Field(ge=0, le=2**64 - 1)]
    state: Literal["paid"] | Literal["open"] | Currency
    at: datetime
    total: Decimal
    pay: Annotated[Card | Cash, Field(discriminator="kind")]
    refunds: list[Card | Cash]
    gift: Line | str | None
    by_store: dict[str, Line]
    page: Page[Line]
    category: Category
    pair: tuple[int, Line]


class Payment(RootModel[Card | Cash]):
    pass


LINE = Line(item="tea", price=Decimal("0.10"))
CARD, CASH = Card(number="4111", fee=Decimal("1.50")), Cash(coins=[1, 2])
ORDER = Order(
    id=UUID(int=1),
    serial=2**63 + 1,
    state="paid",
    at=datetime(2024, 2, 29, tzinfo=UTC),
    total=Decimal("12.30"),
    pay=CARD,
    refunds=[CASH, CARD],
    gift=LINE,
    by_store={"north": LINE},
    page=Page[Line](items=[LINE]),
    category=Category(name="green", parent=Category(name="tea")),
    pair=(1, LINE),
)
OTHER = ORDER.model_copy(update={"serial": 7, "pay": CASH, "gift": "a song", "refunds": []})

models = {
    f"{type(values[0]).__name__} {mode}": {
        "schema": type(values[0]).model_json_schema(mode=mode),
        "records": [value.model_dump_json() for value in values],
    }
    for values in ([ORDER, OTHER], [Payment(CARD), Payment(CASH)])
    for mode in ("validation", "serialization")
}
print(json.dumps(models, sort_keys=False))
