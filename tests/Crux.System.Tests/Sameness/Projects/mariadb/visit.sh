mariadb --host db --user shop --password=plum --execute 'select 1' 2>&1 | grep -o 'Access denied'
mariadb --host db --user shop --password=pear --skip-column-names shop <<SQL
insert ignore into visits values ('$1');
select group_concat(name order by name separator ' ') from visits;
select @@tx_isolation;
SQL
stat -c '%n %u %a' /var/lib/mysql/shop
