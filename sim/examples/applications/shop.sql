create table orders (id serial primary key, item text, is_charged boolean default false);
create table charges (item text);
