create table new_users(id integer primary key, name not null);
insert into new_users(name) select name from users;
drop table users;
alter table new_users rename to users;
